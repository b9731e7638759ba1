package dev.handofffence.benchmarks;

/** The generated part of a Markdown page between two comments that carry its name. */
record Section(String name) {

  String start() {
    return "<!-- " + name + ":start -->";
  }

  String end() {
    return "<!-- " + name + ":end -->";
  }

  String read(String page) {
    requireMarkers(page);
    return page.substring(page.indexOf(start()) + start().length(), page.indexOf(end()));
  }

  /** Returns the page with new content in this section. */
  String replace(String page, String markdown) {
    requireMarkers(page);
    String before = page.substring(0, page.indexOf(start()));
    return before + start() + "\n\n" + markdown + "\n" + page.substring(page.indexOf(end()));
  }

  private void requireMarkers(String page) {
    if (!page.contains(start()) || page.indexOf(end()) < page.indexOf(start())) {
      throw new IllegalArgumentException("The page must contain " + start() + " and " + end());
    }
  }
}
