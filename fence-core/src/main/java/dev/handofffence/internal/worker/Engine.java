package dev.handofffence.internal.worker;

import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.dispatch.Partition;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.log.Failures;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the connections, the lease renewer and the outcome writer of one background worker or one
 * {@code runOnce} call. Thread-safe.
 */
final class Engine {

  private static final Logger LOG = LoggerFactory.getLogger(Engine.class);

  private final WorkerContext context;
  private final Connections connections;
  private final OutcomeWriter outcomes;
  private final LeaseRenewer renewer;
  private final RunStats stats = new RunStats();
  private final FlowWaits waits = new FlowWaits();
  private final Rollups rollups;
  private final boolean isBackground;
  private final Consumer<Partition> onCompletion;
  private final Runnable onReady;

  private volatile boolean started;
  private volatile boolean canceled;

  /**
   * Creates an engine without connecting.
   *
   * @param isBackground false for {@code runOnce}
   * @param onCompletion called when an outcome creates a completion event
   * @param onReady called when an outcome schedules another attempt
   */
  Engine(
      WorkerContext context,
      boolean isBackground,
      Consumer<Partition> onCompletion,
      Runnable onReady) {
    WorkerConfig config = context.config();
    this.context = context;
    this.isBackground = isBackground;
    this.onCompletion = onCompletion;
    this.onReady = onReady;
    this.rollups = new Rollups(config.store());
    this.connections = new Connections(config);
    this.outcomes = new OutcomeWriter(context.leases(), connections.main(), isBackground);
    this.renewer = new LeaseRenewer(this, context.leases());
  }

  /**
   * Opens the main connection and starts the loops, so that no lease is acquired without a
   * connection to renew it.
   */
  void open() throws SQLException {
    if (!connections.main().isOpen()) {
      connections.main().open();
    }
    if (!started) {
      loops().forEach(Loop::start);
      started = true;
    }
  }

  /** Whether the main connection is open and all loops are healthy. */
  boolean isHealthy() {
    return started
        && connections.main().isOpen()
        && issue().isEmpty()
        && loops().stream().noneMatch(Loop::hasDied);
  }

  /** Returns the current failure of the outcome writer or lease renewer, if any. */
  Optional<HealthIssue> issue() {
    return loops().stream().map(Loop::issue).filter(Objects::nonNull).findFirst();
  }

  List<Loop> loops() {
    return Stream.concat(Stream.of(outcomes.loop()), renewer.loops().stream()).toList();
  }

  boolean isBackground() {
    return isBackground;
  }

  WorkerContext context() {
    return context;
  }

  /** Returns the claim thread's runtime connection. */
  StoreConnection runtime() {
    return connections.forClaims();
  }

  /** Returns the claim thread's dispatcher connection. */
  StoreConnection dispatcher() {
    return connections.forPolls();
  }

  Connections connections() {
    return connections;
  }

  FlowWaits waits() {
    return waits;
  }

  Rollups rollups() {
    return rollups;
  }

  RunStats stats() {
    return stats;
  }

  /** Returns this engine's unfinished attempts that match a condition. */
  List<Attempt> attempts(Predicate<Attempt> condition) {
    return context.attempts().current().stream()
        .filter(attempt -> attempt.engine() == this && condition.test(attempt))
        .toList();
  }

  /**
   * Starts tracking a claim and renewing its lease.
   *
   * @return false if an earlier attempt of the job is unfinished in this worker
   */
  boolean track(Attempt attempt) {
    stats.recordClaim();
    boolean added = context.attempts().add(attempt);
    renewer.track(attempt);
    if (canceled) {
      attempt.cancel(); // no application callback is registered yet
    }
    return added;
  }

  void invoke(Attempt attempt) {
    context.invoker().invoke(attempt);
  }

  /** Queues the attempt's outcome for recording. */
  void ended(Attempt attempt) {
    outcomes.add(attempt);
  }

  /**
   * Stops tracking an attempt and notifies listeners.
   *
   * @param next the job's new state; null if the outcome was dropped and is left to lease recovery
   */
  void closed(Attempt attempt, @Nullable NextState next) {
    if (!attempt.isRunning()) {
      context.attempts().remove(attempt);
    }
    if (attempt.close()) {
      if (next != null) {
        rollups.add(attempt);
        context.events().ended(attempt, next);
        wakeLoops(attempt, next);
      }
      stats.ended(next);
    }
  }

  private void wakeLoops(Attempt attempt, NextState next) {
    if (waits.release(attempt.work().partition())) {
      onReady.run();
    }
    WorkState state = next.state();
    if (state == WorkState.READY) {
      onReady.run();
    } else if (state != null
        && state.isTerminal()
        && attempt.contract().definition().notifiesOnCompletion()) {
      onCompletion.accept(attempt.work().partition());
    }
  }

  /** Cancels an attempt's token asynchronously, because its callbacks may block. */
  void cancel(Attempt attempt) {
    context
        .signals()
        .execute(
            () -> {
              try {
                attempt.cancel();
              } catch (RuntimeException e) {
                LOG.warn(
                    "Job {}: a cancellation callback threw {}",
                    attempt.workId(),
                    Failures.describe(e),
                    context.config().redact(e).throwable());
              }
            });
  }

  /** Cancels all current and future attempts. */
  void cancelAll() {
    canceled = true;
    attempts(attempt -> true).forEach(this::cancel);
  }

  /** Closes the claim thread's connections. Must be called on that thread. */
  void endClaiming() {
    connections.releaseBorrowed();
    if (!started || outcomes.isClosed()) {
      connections.main().close();
    }
  }

  /** Stops the loops and waits for them. Each loop closes its own connection. */
  void stop(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    loops().forEach(Loop::stop);
    loops().forEach(loop -> loop.join(Duration.ofNanos(deadline - System.nanoTime())));
  }
}
