import { useData } from 'vitepress'
import DefaultTheme from 'vitepress/theme'
import { h, onMounted, ref, watch } from 'vue'
import './style.css'

let diagrams = 0

/** Draws a Mermaid code block. Only pages with a diagram load the library. */
const Diagram = {
  props: ['source'],
  setup(props) {
    const { isDark } = useData()
    const svg = ref('')
    const draw = async () => {
      const { default: mermaid } = await import('mermaid')
      mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' })
      svg.value = (await mermaid.render(`diagram-${diagrams++}`, decodeURIComponent(props.source))).svg
    }
    onMounted(() => watch(isDark, draw, { immediate: true }))
    return () => h('div', { innerHTML: svg.value })
  },
}

export default { extends: DefaultTheme, enhanceApp: ({ app }) => app.component('Diagram', Diagram) }
