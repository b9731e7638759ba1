package dev.handofffence.benchmarks;

/** Draws the measured throughput as an SVG bar chart, with a separate scale for each workload. */
final class Chart {

  private static final int ROW_HEIGHT = 20;
  private static final int MAX_BAR_WIDTH = 480;
  private static final String DOCUMENT =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="720" height="%d" font-family="sans-serif" font-size="13" fill="#1f2328">
      <rect width="100%%" height="100%%" rx="6" fill="#fff"/>
      <text x="16" y="26">Jobs per second; higher is better. Each workload has its own scale.</text>
      %s</svg>
      """;

  private Chart() {}

  static String svg(Report report) {
    var body = new StringBuilder();
    int y = 26;
    for (Workload workload : report.workloads()) {
      y += ROW_HEIGHT + 12;
      body.append(
          Report.format("<text x='16' y='%d' font-weight='bold'>%s</text>\n", y, workload.title));
      double max =
          workload.libraries().stream()
              .mapToDouble(library -> report.median(workload, library, Sample::jobsPerSecond))
              .max()
              .orElseThrow();
      for (Library library : workload.libraries()) {
        y += ROW_HEIGHT;
        double rate = report.median(workload, library, Sample::jobsPerSecond);
        double width = MAX_BAR_WIDTH * rate / max;
        body.append(
            Report.format(
                """
            <g transform="translate(150 %d)"><text x="-134">%s</text>
            <rect y="-12" width="%.0f" height="15" fill="%s"/><text x="%.0f" dx="6">%,.0f</text></g>
            """,
                y,
                library.title,
                width,
                library == Library.FENCE ? "#0969da" : "#8c959f",
                width,
                rate));
      }
    }
    return Report.format(DOCUMENT, y + ROW_HEIGHT, body);
  }
}
