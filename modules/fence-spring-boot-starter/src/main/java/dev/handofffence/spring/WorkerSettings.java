package dev.handofffence.spring;

import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.task.VirtualThreadTaskExecutor;

/**
 * The {@code fence.worker.*} properties, most of which set an option of {@link Worker.Builder}.
 *
 * @param enabled Whether to run a worker in this process.
 * @param concurrency Maximum concurrent attempts. Defaults to 32.
 * @param connectionPoolSize Maximum size of the connection pool. Defaults to the size that the pool
 *     reports, or to 10 if the DataSource does not unwrap to a known pool.
 * @param virtualThreads Whether to run executors on virtual threads. A timeout then closes the
 *     call's socket, so a late answer is lost and the effect stays unknown.
 * @param name Worker name shown to operators. Defaults to the process ID and HOSTNAME.
 * @param useNotifications Whether LISTEN/NOTIFY wakes an idle worker. Set it to false behind a
 *     connection pooler in transaction mode. Defaults to true.
 * @param heartbeatInterval Time between heartbeats. Defaults to 5 s.
 * @param stallThreshold Time without progress after which the worker is reported as stalled. Also
 *     the time limit of handoffs and completion callbacks. Defaults to 60 s.
 * @param drainTimeout How long shutdown waits before it cancels running attempts. Defaults to about
 *     two thirds of spring.lifecycle.timeout-per-shutdown-phase.
 * @param stopTimeout How long shutdown waits for canceled attempts. Defaults to about a third of
 *     spring.lifecycle.timeout-per-shutdown-phase, but at most 10 s.
 */
record WorkerSettings(
    @DefaultValue("true") boolean enabled,
    @Nullable Integer concurrency,
    @Nullable Integer connectionPoolSize,
    @DefaultValue("false") boolean virtualThreads,
    @Nullable String name,
    @Nullable PollInterval pollInterval,
    @Nullable Boolean useNotifications,
    @Nullable Duration heartbeatInterval,
    @Nullable Duration stallThreshold,
    @Nullable Duration drainTimeout,
    @Nullable Duration stopTimeout) {

  /**
   * The poll interval, which doubles after each empty poll.
   *
   * @param min Initial time between polls.
   * @param max Maximum time between polls.
   */
  record PollInterval(@DefaultValue("20ms") Duration min, @DefaultValue("2s") Duration max) {}

  /**
   * Sets the configured options.
   *
   * @param shutdownPhase Spring's timeout for one phase of the shutdown
   */
  void applyTo(Worker.Builder worker, Duration shutdownPhase) {
    Optional.ofNullable(concurrency).ifPresent(worker::concurrency);
    Optional.ofNullable(connectionPoolSize).ifPresent(worker::connectionPoolSize);
    Optional.ofNullable(name).ifPresent(worker::name);
    Optional.ofNullable(pollInterval).ifPresent(poll -> worker.pollInterval(poll.min, poll.max));
    Optional.ofNullable(useNotifications).ifPresent(worker::useNotifications);
    Optional.ofNullable(heartbeatInterval).ifPresent(worker::heartbeatInterval);
    Optional.ofNullable(stallThreshold).ifPresent(worker::stallThreshold);
    if (virtualThreads) {
      worker.threadPool(new VirtualThreadTaskExecutor("handoff-fence-executor-"));
    }
    ShutdownTimeouts shutdown = ShutdownTimeouts.within(shutdownPhase, drainTimeout, stopTimeout);
    worker.drainTimeout(shutdown.drain()).stopTimeout(shutdown.stop());
  }
}
