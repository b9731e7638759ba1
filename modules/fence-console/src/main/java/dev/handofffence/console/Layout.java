package dev.handofffence.console;

import java.util.ArrayList;
import java.util.List;

/**
 * Renders the HTML that all console pages share: the page frame, sections, tables and message
 * boxes.
 */
final class Layout {

  private record Tab(String path, String name) {}

  private static final List<Tab> TABS =
      List.of(
          new Tab("/", "Overview"),
          new Tab("/attention", "Problems"),
          new Tab("/work", "Jobs"),
          new Tab("/contracts", "Job types"),
          new Tab("/providers", "Providers"),
          new Tab("/schedules", "Schedules"),
          new Tab("/workers", "Workers"),
          new Tab("/store", "Store"));

  private Layout() {}

  /**
   * Renders a page.
   *
   * @param tab the path of the active navigation tab
   */
  static Html page(ConsoleRequest request, String tab, String title, Html content) {
    String base = request.basePath();
    return Html.of(
        """
        <!DOCTYPE html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>{} · Handoff Fence</title>
        <link rel="stylesheet" href="{}/console.css">
        <link rel="icon" type="image/svg+xml" href="{}/icon.svg">
        </head>
        <body>
        <a class="skip" href="#content">Skip to content</a>
        <header>
        <a class="brand" href="{}/"><img src="{}/icon.svg" alt="" width="24" height="24">Handoff Fence</a>
        <nav aria-label="Pages">{}</nav>
        {}<span class="user">{}</span>
        </header>
        <main id="content" tabindex="-1">
        <h1>{}</h1>
        {}
        </main>
        </body>
        </html>
        """,
        title,
        base,
        base,
        base,
        base,
        TABS.stream().map(entry -> link(base, entry, tab)).toList(),
        title.equals(SearchPage.TITLE) ? Html.EMPTY : search(request),
        request.user().name(),
        title,
        content);
  }

  /** The header search box, shown everywhere except on the search page. */
  private static Html search(ConsoleRequest request) {
    return Html.of(
        """
        <form class="find" action="{}{}" method="post" role="search">{}
        <input type="search" name="q" aria-label="Search" placeholder="Search" title="{}" required>
        <button>Find</button></form>
        """,
        request.basePath(),
        SearchPage.FORM,
        Html.hidden(request.formFields()),
        searchHint(request));
  }

  /** Says what the user can enter in a search box. */
  static String searchHint(ConsoleRequest request) {
    return request.user().has(ConsoleUser.Permission.READ_PAYLOADS)
        ? "Key, ID, reference or label"
        : "Key, ID or reference";
  }

  private static Html link(String base, Tab entry, String tab) {
    return Html.of(
        "<a href=\"{}{}\"{}>{}</a>\n",
        base,
        entry.path(),
        entry.path().equals(tab) ? Html.of(" aria-current=\"page\"") : Html.EMPTY,
        entry.name());
  }

  static Html section(Object title, Object content) {
    return Html.of("<section><h2>{}</h2>{}</section>\n", title, content);
  }

  /** Renders a description list, or nothing if it has no entries. */
  static Html details(Object... entries) {
    Html content = Html.of("{}", List.of(entries));
    return content.equals(Html.EMPTY) ? content : Html.of("<dl>{}</dl>", content);
  }

  /** Renders a name and its value as an entry of an HTML description list. */
  static Html detail(String name, Object value) {
    return Html.of("<dt>{}</dt><dd>{}</dd>\n", name, value);
  }

  /**
   * Renders a message box. {@code kind} is a CSS class, such as {@code good}, {@code bad} or {@code
   * plain}.
   */
  static Html messageBox(String kind, Object text) {
    return Html.of("<p class=\"notice {}\" role=\"status\">{}</p>\n", kind, text);
  }

  /**
   * Renders a table. On narrow screens, each row becomes a block of labeled cells.
   *
   * @param caption the caption for screen readers
   * @param rows the cells of each row; the first cell is the row's header
   */
  static Html table(String caption, List<String> columns, List<List<Object>> rows) {
    return Html.of(
        """
        <div class="scroll"><table>
        <caption>{}</caption>
        <thead><tr>{}</tr></thead>
        <tbody>
        {}</tbody>
        </table></div>
        """,
        caption,
        columns.stream().map(name -> Html.of("<th scope=\"col\">{}</th>", name)).toList(),
        rows.stream().map(cells -> row(columns, cells)).toList());
  }

  private static Html row(List<String> columns, List<Object> cells) {
    List<Html> dataCells = new ArrayList<>();
    for (int i = 1; i < cells.size(); i++) {
      dataCells.add(Html.of("<td data-column=\"{}\">{}</td>", columns.get(i), cells.get(i)));
    }
    return Html.of("<tr><th scope=\"row\">{}</th>{}</tr>\n", cells.get(0), dataCells);
  }
}
