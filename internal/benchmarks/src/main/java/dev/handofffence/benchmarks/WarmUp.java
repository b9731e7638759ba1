package dev.handofffence.benchmarks;

import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Repeats trials until the JIT compiler has little left to do. No fixed number of rounds suits
 * every library: code that runs once for a list of jobs becomes hot much later than code that runs
 * for each job.
 */
final class WarmUp {

  /** The part of a trial's duration that may be spent on compilation. */
  private static final double MAX_COMPILATION = 0.1;

  private static final int MAX_TRIALS = 20;

  private static final CompilationMXBean COMPILER = ManagementFactory.getCompilationMXBean();

  @FunctionalInterface
  interface Action<T> {
    void run(T contender) throws Exception;
  }

  private WarmUp() {}

  /** Runs the contenders in turn, and drops each one as soon as it is warm. */
  static <T> void run(List<T> contenders, Action<T> trial) throws Exception {
    List<T> cold = new ArrayList<>(Boolean.getBoolean("bench.short") ? List.of() : contenders);
    for (int i = 0; i < MAX_TRIALS; i++) {
      for (T contender : List.copyOf(cold)) {
        long startedAt = System.nanoTime();
        long compiled = COMPILER.getTotalCompilationTime();
        trial.run(contender);
        long millis = Duration.ofNanos(System.nanoTime() - startedAt).toMillis();
        if (COMPILER.getTotalCompilationTime() - compiled < MAX_COMPILATION * millis) {
          cold.remove(contender);
        }
      }
    }
    if (!cold.isEmpty()) {
      throw new IllegalStateException(
          "After %d trials, the JIT compiler is still busy with %s".formatted(MAX_TRIALS, cold));
    }
  }
}
