package dev.handofffence.benchmarks;

import java.util.List;

/** Draws throughput as an SVG bar chart, with a separate scale for each group of bars. */
final class Chart {

  private static final int ROW_HEIGHT = 20;
  private static final int MARGIN = 16;
  private static final int MIN_LABEL_WIDTH = 134;
  private static final int CHARACTER_WIDTH = 7;

  /** Where the longest bar of a group ends. */
  private static final int BAR_END = 630;

  private static final String DOCUMENT =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="720" height="%d" font-family="sans-serif" font-size="13" fill="#1f2328">
      <rect width="100%%" height="100%%" rx="6" fill="#fff"/>
      <text x="16" y="26">%s</text>
      %s</svg>
      """;

  record Bar(String label, double rate) {}

  record Group(String title, List<Bar> bars) {}

  private Chart() {}

  static String svg(String caption, List<Group> groups) {
    int labelWidth =
        groups.stream()
            .flatMap(group -> group.bars.stream())
            .mapToInt(bar -> bar.label.length() * CHARACTER_WIDTH)
            .reduce(MIN_LABEL_WIDTH, Math::max);
    int barStart = MARGIN + labelWidth;
    var body = new StringBuilder();
    int y = 26;
    for (Group group : groups) {
      y += ROW_HEIGHT + 12;
      body.append(
          Report.format("<text x='16' y='%d' font-weight='bold'>%s</text>\n", y, group.title));
      double max = group.bars.stream().mapToDouble(Bar::rate).max().orElse(0);
      for (Bar bar : group.bars) {
        y += ROW_HEIGHT;
        double width = (BAR_END - barStart) * bar.rate / max;
        body.append(
            Report.format(
                """
                <g transform="translate(%d %d)"><text x="%d">%s</text>
                <rect y="-12" width="%.0f" height="15" fill="%s"/><text x="%.0f" dx="6">%,.0f</text></g>
                """,
                barStart,
                y,
                -labelWidth,
                bar.label,
                width,
                bar.label.startsWith(Library.FENCE.title) ? "#0969da" : "#8c959f",
                width,
                bar.rate));
      }
    }
    return Report.format(DOCUMENT, y + ROW_HEIGHT, caption, body);
  }
}
