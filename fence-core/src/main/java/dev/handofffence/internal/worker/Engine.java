package dev.handofffence.internal.worker;

import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.log.Failures;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connections and threads of a host or a pass: four connections, the threads that renew leases and
 * record reports, and the attempts that it answers for. Thread-safe.
 */
final class Engine {

  private static final Logger LOG = LoggerFactory.getLogger(Engine.class);

  private final WorkerContext parts;
  private final StoreConnection runtime;
  private final StoreConnection dispatcher;
  private final StoreConnection reporting;
  private final StoreConnection renewing;
  private final OutcomeWriter reports;
  private final LeaseRenewer renewer;
  private final RunStats tally = new RunStats();
  private final boolean isOfAHost;
  private final Runnable onNotice;
  private final Runnable onReady;

  private volatile boolean started;
  private volatile boolean cancelled;

  /**
   * Opens and starts nothing yet.
   *
   * @param isOfAHost whether it goes on until it is stopped; a pass ends by itself
   * @param onNotice runs when an attempt has ended its Work and the application is to be told
   * @param onReady runs when an attempt has ended and its Work is ready again, now or later
   */
  Engine(WorkerContext parts, boolean isOfAHost, Runnable onNotice, Runnable onReady) {
    WorkerConfig options = parts.options();
    this.parts = parts;
    this.isOfAHost = isOfAHost;
    this.onNotice = onNotice;
    this.onReady = onReady;
    this.runtime = new StoreConnection(options.runtimeDataSource());
    this.dispatcher = new StoreConnection(options.dispatcherDataSource());
    this.reporting = new StoreConnection(options.runtimeDataSource());
    this.renewing = new StoreConnection(options.runtimeDataSource());
    this.reports = new OutcomeWriter(parts.leases(), reporting, isOfAHost);
    this.renewer = new LeaseRenewer(this, parts.leases(), renewing);
  }

  /**
   * Opens the connections of the taking thread, which calls this, and at the first time also those
   * of the other threads: none may be missing when the first lease needs it.
   */
  void open() throws SQLException {
    runtime.open();
    dispatcher.open();
    if (!started) {
      reporting.open();
      renewing.open();
      loops().forEach(Loop::start);
      started = true;
    }
  }

  /** Whether all connections are open and all threads make progress: otherwise nothing is taken. */
  boolean isWhole() {
    return started
        && runtime.isOpen()
        && dispatcher.isOpen()
        && reporting.isOpen()
        && renewing.isOpen()
        && trouble().isEmpty()
        && loops().stream().noneMatch(Loop::hasDied);
  }

  /** Returns why a thread beside the taking one makes no progress. */
  Optional<HealthIssue> trouble() {
    return loops().stream().map(Loop::issue).filter(Objects::nonNull).findFirst();
  }

  List<Loop> loops() {
    return Stream.concat(Stream.of(reports.loop()), renewer.loops().stream()).toList();
  }

  boolean isOfAHost() {
    return isOfAHost;
  }

  WorkerContext parts() {
    return parts;
  }

  /** Returns the connection with the runtime's login of the thread that takes. */
  StoreConnection runtime() {
    return runtime;
  }

  /** Returns the connection with the dispatcher's login of the thread that takes. */
  StoreConnection dispatcher() {
    return dispatcher;
  }

  RunStats tally() {
    return tally;
  }

  /** Returns the engine's attempts that have not ended and are like this. */
  List<Attempt> attempts(Predicate<Attempt> condition) {
    return parts.attempts().current().stream()
        .filter(attempt -> attempt.engine() == this && condition.test(attempt))
        .toList();
  }

  /**
   * Begins to answer for a claim.
   *
   * @return false when an earlier attempt of the Work has not ended in this process
   */
  boolean hold(Attempt attempt) {
    tally.taken();
    boolean isOnly = parts.attempts().add(attempt);
    renewer.hold(attempt);
    if (cancelled) {
      attempt.cancel(); // no code of the application listens yet
    }
    return isOnly;
  }

  /** Calls the application's code, on a thread of the application's. */
  void invoke(Attempt attempt) {
    parts.invoker().invoke(attempt);
  }

  /** Takes over an attempt that has its report. */
  void ended(Attempt attempt) {
    reports.add(attempt);
  }

  /**
   * Counts an attempt that has ended.
   *
   * @param next what follows; null when its report will not be recorded, so that recovery decides
   */
  void closed(Attempt attempt, @Nullable NextState next) {
    if (!attempt.isRunning()) {
      parts.attempts().remove(attempt);
    }
    if (attempt.close()) {
      if (next != null) {
        parts.events().ended(attempt, next);
        tell(attempt, next);
      }
      tally.ended(next);
    }
  }

  private void tell(Attempt attempt, NextState next) {
    WorkState state = next.state();
    if (state == WorkState.READY) {
      onReady.run();
    } else if (state != null
        && state.isTerminal()
        && attempt.contract().definition().notifiesOnCompletion()) {
      onNotice.run();
    }
  }

  /** Stops one executor, without waiting for its reaction. */
  void cancel(Attempt attempt) {
    parts
        .signals()
        .execute(
            () -> {
              try {
                attempt.cancel();
              } catch (RuntimeException e) { // of the application; its message may carry anything
                LOG.warn(
                    "Work {}: an action on its token threw {}",
                    attempt.workId(),
                    Failures.describe(e));
              }
            });
  }

  /** Stops all executors, and those that are still to come. */
  void cancelAll() {
    cancelled = true;
    attempts(attempt -> true).forEach(this::cancel);
  }

  /** Gives the connections of the taking thread back, on that thread. */
  void endTaking() {
    runtime.close();
    dispatcher.close();
    if (!started) {
      reporting.close();
      renewing.close();
    }
  }

  /**
   * Ends the threads; each gives its connection back itself.
   *
   * @param most how long to wait for them; a thread that waits for its connection ends later
   */
  void stop(Duration most) {
    long until = System.nanoTime() + most.toNanos();
    loops().forEach(Loop::stop);
    loops().forEach(loop -> loop.join(Duration.ofNanos(until - System.nanoTime())));
  }
}
