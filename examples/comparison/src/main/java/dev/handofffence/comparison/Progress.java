package dev.handofffence.comparison;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reports each step of a run, and how far a long step has come. Thread-safe. */
final class Progress implements AutoCloseable {

  private final Consumer<String> out;
  private final Duration interval;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  private final Set<String> reportedCounts = new HashSet<>();

  private @Nullable String step;
  private int done;
  private int total;
  private long reportedAt;

  /**
   * Creates an instance that reports a count at most once per interval, and never the same one
   * twice.
   */
  Progress(Consumer<String> out, Duration interval) {
    this.out = out;
    this.interval = interval;
    long period = interval.dividedBy(10).toNanos();
    var _ = timer.scheduleWithFixedDelay(this::remind, period, period, TimeUnit.NANOSECONDS);
  }

  /** Starts a step, whose description continues the word "while". */
  synchronized void begin(String description) {

    step = description;
    count(0, 0);
    report(description);
  }

  /** Records how many of each strategy's payments in this step are done. */
  synchronized void count(int done, int total) {
    this.done = done;
    this.total = total;
  }

  synchronized void end() {
    step = null;
  }

  /** Returns the current step and its count. */
  synchronized String describe() {
    return step + (total == 0 ? "" : " (" + done + " of " + total + " done)");
  }

  private synchronized void remind() {
    if (step != null && done > 0 && System.nanoTime() - reportedAt >= interval.toNanos()) {
      String line = done + " of " + total + " done";
      if (reportedCounts.add(line)) {
        report(line);
      }
    }
  }

  private void report(String line) {
    reportedAt = System.nanoTime();
    out.accept(line);
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
