package dev.handofffence.benchmarks.run;

import java.util.List;

/**
 * How long jobs waited for a worker.
 *
 * @param sorted in nanoseconds, the shortest first
 */
record Latencies(List<Long> sorted) {

  /**
   * Takes latencies in the order in which the jobs ran.
   *
   * @param cold how many of the first to leave out
   */
  static Latencies of(List<Long> nanos, int cold) {
    return new Latencies(nanos.stream().skip(cold).sorted().toList());
  }

  /** Returns a percentile in milliseconds, by the nearest rank. */
  double millis(double fraction) {
    int rank = (int) Math.ceil(fraction * sorted.size());
    return sorted.get(Math.max(0, rank - 1)) / 1e6;
  }
}
