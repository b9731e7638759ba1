// build.mjs copies this directory to target/site/pages/.vitepress.
import fs from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitepress'

const pages = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..')
const read = (page) => fs.readFileSync(path.join(pages, page), 'utf8')
const titleOf = (page) => read(page).match(/^# (.*)/m)?.[1] ?? page

/** Returns the page that a link leads to, or undefined if it leads to another file of the repository. */
function pageAt(target) {
  return [target.replace(/README\.md$/, 'index.md'), path.posix.join(target, 'index.md')]
    .find((page) => page.endsWith('.md') && fs.existsSync(path.join(pages, page)))
}

/** Has one group for each section of the documentation's index, and one for the pages that the index omits. */
function sidebar() {
  const listed = new Set(['index.md', 'docs/index.md'])
  const toItems = (candidates) =>
    candidates.filter((page) => page && !listed.has(page) && listed.add(page)).map((page) => ({ text: titleOf(page), link: `/${page}` }))
  const groups = read('docs/index.md').split(/^## /m).slice(1).map((section) => ({
    text: section.split('\n')[0],
    items: toItems([...section.matchAll(/\]\(([^)#]+)\)/g)].map((link) => pageAt(path.posix.join('docs', link[1])))),
  }))
  const all = ['.', 'docs'].flatMap((directory) => fs.readdirSync(path.join(pages, directory)).map((name) => pageAt(path.posix.join(directory, name))))
  return [...groups, { text: 'More', items: toItems(all) }].filter((group) => group.items.length > 0).map((group) => ({ ...group, collapsed: false }))
}

/** Points links at the site's pages. A link to source code leads to SITE_SOURCE_URL, or becomes plain text without it. */
function resolveLinks(state) {
  for (const tokens of state.tokens.map((block) => block.children ?? [])) {
    tokens.forEach((token, index) => {
      const [, file, anchor] = token.type === 'link_open' ? token.attrGet('href').match(/^([^#]*)(.*)/) : []
      if (!file || file.includes(':') || !state.env.relativePath) return
      const target = path.posix.join(path.posix.dirname(state.env.relativePath), file)
      if (pageAt(target)) {
        token.attrSet('href', `/${pageAt(target)}${anchor}`)
      } else if (process.env.SITE_SOURCE_URL) {
        token.attrSet('href', `${process.env.SITE_SOURCE_URL}/${target}${anchor}`)
      } else {
        for (const tag of [token, tokens.slice(index).find((next) => next.type === 'link_close')]) {
          Object.assign(tag, { type: 'text', content: '' })
        }
      }
    })
  }
}

function extendMarkdown(markdown) {
  markdown.core.ruler.push('resolve-links', resolveLinks)
  const { fence, html_block: html } = markdown.renderer.rules
  markdown.renderer.rules.fence = (tokens, index, ...rest) =>
    tokens[index].info.trim() === 'mermaid'
      ? `<Diagram source="${encodeURIComponent(tokens[index].content)}" />`
      : fence(tokens, index, ...rest)
  // The bundler finds an image only if its relative path starts with a dot.
  markdown.renderer.rules.html_block = (...all) => html(...all).replace(/ (src|srcset)="(?![./]|\w+:)/g, ' $1="./')
}

export default defineConfig({
  title: 'Handoff Fence',
  description: 'A PostgreSQL job queue with a transactional check before each external effect.',
  outDir: '../html',
  base: process.env.SITE_BASE ?? '/',
  markdown: {
    // The pages link to GitHub's heading anchors.
    anchor: { slugify: (heading) => heading.toLowerCase().replace(/[^a-z0-9 _-]/g, '').replaceAll(' ', '-') },
    attrs: { disable: true },
    config: extendMarkdown,
  },
  // Vue would otherwise drop a line break between two inline elements.
  vue: { template: { compilerOptions: { whitespace: 'preserve' }, transformAssetUrls: { img: ['src'], source: ['src', 'srcset'] } } },
  themeConfig: {
    nav: [
      { text: 'Documentation', link: '/docs/' },
      { text: 'Javadoc', link: '/api/index.html', target: '_self' },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, miniSearch: { searchOptions: { combineWith: 'AND' } } } },
  },
})
