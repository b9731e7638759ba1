package dev.handofffence.cli;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.errorprone.annotations.FormatMethod;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prints how long a command has been running and how far it has got. A timer also prints a line
 * while the command reports nothing, as during one slow query. Thread-safe.
 */
final class Progress {

  private static final long MIN_SECONDS_BETWEEN_LINES = 1;
  private static final long MAX_SECONDS_OF_SILENCE = 5;

  private final Supplier<PrintWriter> err;
  private @Nullable ScheduledExecutorService timer;
  private Supplier<String> status = () -> "";
  private long startNanos;
  private long lastLineNanos;

  Progress(Supplier<PrintWriter> err) {
    this.err = err;
  }

  synchronized void start() {
    startNanos = System.nanoTime();
    lastLineNanos = startNanos;
    status = () -> "";
    timer = Executors.newSingleThreadScheduledExecutor();
    var _ = timer.scheduleWithFixedDelay(() -> printAfter(MAX_SECONDS_OF_SILENCE), 1, 1, SECONDS);
  }

  /** No line is printed after this method has returned. */
  synchronized void stop() {
    if (timer != null) {
      timer.shutdown();
      timer = null;
    }
  }

  /** Says how far the command has got, such as {@code 1,200 jobs changed}. It is cheap to call. */
  @FormatMethod
  synchronized void report(String format, Object... arguments) {
    status = () -> ": " + String.format(Locale.ROOT, format, arguments);
    printAfter(MIN_SECONDS_BETWEEN_LINES);
  }

  /** Prints nothing while the command waits for a person. */
  <T> T pausedFor(Supplier<T> prompt) {
    stop();
    T answer = prompt.get();
    start();
    return answer;
  }

  private synchronized void printAfter(long secondsOfSilence) {
    long now = System.nanoTime();
    if (timer != null && NANOSECONDS.toSeconds(now - lastLineNanos) >= secondsOfSilence) {
      lastLineNanos = now;
      long seconds = NANOSECONDS.toSeconds(now - startNanos);
      err.get().println("Running for " + seconds + " s" + status.get() + " so far");
    }
  }
}
