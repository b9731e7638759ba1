package dev.handofffence.console;

import java.util.ArrayList;
import java.util.List;

/** The frame of all pages. */
final class Layout {

  private record Place(String path, String name) {}

  private static final List<Place> PLACES =
      List.of(
          new Place("/", "Needs attention"),
          new Place("/work", "Work"),
          new Place("/contracts", "Contracts"),
          new Place("/workers", "Workers"),
          new Place("/store", "Store"));

  private Layout() {}

  /**
   * Returns a page.
   *
   * @param place its entry of the navigation
   */
  static Html page(ConsoleRequest request, String place, String title, Html content) {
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
        <a class="skip" href="#content">To the content</a>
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
        PLACES.stream().map(entry -> link(base, entry, place)).toList(),
        request.path().equals("/work") && request.method().equals("GET")
            ? Html.NOTHING
            : search(base),
        request.user().name(),
        title,
        content);
  }

  /** The page of the search has a longer form. */
  private static Html search(String base) {
    return Html.of(
        """
        <form class="find" method="get" action="{}/work" role="search">
        <input type="search" name="q" aria-label="Key or id" placeholder="order-4711" required>
        <button>Find</button></form>
        """,
        base);
  }

  private static Html link(String base, Place entry, String place) {
    return Html.of(
        "<a href=\"{}{}\"{}>{}</a>\n",
        base,
        entry.path(),
        entry.path().equals(place) ? Html.of(" aria-current=\"page\"") : Html.NOTHING,
        entry.name());
  }

  /** Returns a message above the content. */
  static Html notice(String kind, Object text) {
    return Html.of("<p class=\"notice {}\" role=\"status\">{}</p>\n", kind, text);
  }

  /**
   * Returns a table. On narrow screens each row becomes a block, in which every cell has the name
   * of its column.
   *
   * @param caption what it is about, for those who hear it
   * @param rows their cells, the first of which names the row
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
    List<Html> others = new ArrayList<>();
    for (int i = 1; i < cells.size(); i++) {
      others.add(Html.of("<td data-column=\"{}\">{}</td>", columns.get(i), cells.get(i)));
    }
    return Html.of("<tr><th scope=\"row\">{}</th>{}</tr>\n", cells.get(0), others);
  }
}
