package dev.handofffence.internal.worker;

import dev.handofffence.internal.jdbc.StoreConnection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * One iteration of the thread that fires schedules. It polls on a shared connection, and borrows
 * one to write so that it cannot delay outcomes.
 *
 * @param onEnqueued wakes the claim thread
 */
record ScheduleTask(
    WorkerConfig config, Connections connections, BooleanSupplier mayFire, Runnable onEnqueued)
    implements Loop.Task {
  private static final long RECHECK_NANOS = Duration.ofMillis(100).toNanos();
  private static final long MIN_POLL_NANOS = Duration.ofSeconds(1).toNanos();

  @Override
  public long run() throws SQLException {
    if (!mayFire.getAsBoolean()) {
      return RECHECK_NANOS;
    }

    try (StoreConnection runtime = new StoreConnection(config.runtimeDataSource())) {
      config.scheduler().declare(runtime);
      Duration delay = config.scheduler().fireDue(connections.forSharedPolls(), runtime, mayFire);
      if (delay.isZero()) {
        onEnqueued.run();
      }
      return Math.min(
          delay.toNanos(), Math.max(MIN_POLL_NANOS, config.maxPollInterval().toNanos()));
    }
  }
}
