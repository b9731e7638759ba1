package dev.handofffence.console;

import dev.handofffence.tools.WorkStatistics.Bucket;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * A stacked bar chart with one bar per time interval. The SVG stretches to any width, which would
 * distort text, so the labels are HTML elements outside it.
 */
record Chart(List<Bucket> buckets, List<Series> series) {

  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final int HEIGHT = 120;

  /** The distance from the start of one bar to the start of the next, in SVG units. */
  private static final int BAR_SPACING = 10;

  /**
   * One quantity, drawn as a colored segment of each bar. {@code value} returns empty for an
   * interval without data.
   */
  record Series(String name, String cssClass, Function<Bucket, Optional<Long>> value) {

    static Series of(String name, String cssClass, ToLongFunction<Bucket> value) {
      return new Series(name, cssClass, bucket -> Optional.of(value.applyAsLong(bucket)));
    }

    long at(Bucket bucket) {
      return value.apply(bucket).orElse(0L);
    }

    String text(Bucket bucket) {
      return value.apply(bucket).map(Labels::count).orElse("no data");
    }
  }

  Html render(String title) {
    long peak = buckets.stream().mapToLong(this::total).max().orElse(0);
    long axisMax = axisMaximum(peak);
    return Html.of(
        """
        <div class="chart">
        <div class="y-axis" aria-hidden="true"><span>{}</span><span>{}</span><span>0</span></div>
        <svg viewBox="0 0 {} {}" preserveAspectRatio="none" role="img" aria-label="{}: peak {}. The values are under Chart data.">
        <line x2="100%"/><line x2="100%" y1="50%" y2="50%"/>{}</svg>
        <div class="x-axis" aria-hidden="true"><span>{}</span><span>{}</span><span>now</span></div>
        </div>
        <ul class="legend">{}</ul>
        """,
        Labels.count(axisMax),
        Labels.count(axisMax / 2),
        buckets.size() * BAR_SPACING,
        HEIGHT,
        title,
        Labels.count(peak),
        IntStream.range(0, buckets.size()).mapToObj(index -> bar(index, axisMax)).toList(),
        TIME.format(buckets.get(0).start()),
        TIME.format(buckets.get(buckets.size() / 2).start()),
        series.stream()
            .map(each -> Html.of("<li class=\"{}\">{}</li>", each.cssClass, each.name))
            .toList());
  }

  /**
   * Returns the top value of the y-axis. A peak of up to 20 is rounded up to a multiple of 2, a
   * peak of up to 200 to a multiple of 20, and so on. The label halfway up the axis is then also a
   * round number.
   */
  private static long axisMaximum(long peak) {
    long unit = 2;
    while (peak > unit * 10) {
      unit *= 10;
    }
    return Math.max(1, (peak + unit - 1) / unit) * unit;
  }

  private long total(Bucket bucket) {
    return series.stream().mapToLong(each -> each.at(bucket)).sum();
  }

  /**
   * Renders one interval. Its background is marked as a gap if the first series has no data for it.
   */
  private Html bar(int index, long axisMax) {
    Bucket bucket = buckets.get(index);
    List<Html> layers = new ArrayList<>();
    long y = HEIGHT;
    for (Series each : series) {
      if (each.at(bucket) > 0) {
        long height = Math.max(1, each.at(bucket) * HEIGHT / axisMax);
        y -= height;
        layers.add(
            Html.of(
                "<rect class=\"{}\" x=\"{}\" y=\"{}\" width=\"{}\" height=\"{}\"/>",
                each.cssClass,
                index * BAR_SPACING + 1,
                y,
                BAR_SPACING - 2,
                height));
      }
    }
    return Html.of(
        "<g><title>{} UTC{}</title><rect class=\"{}\" x=\"{}\" width=\"{}\" height=\"100%\"/>{}</g>\n",
        TIME.format(bucket.start()),
        series.stream().map(each -> "\n" + each.name + ": " + each.text(bucket)).toList(),
        series.get(0).value.apply(bucket).isPresent() ? "slot" : "gap",
        index * BAR_SPACING,
        BAR_SPACING,
        layers);
  }
}
