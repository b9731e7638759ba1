package dev.handofffence.internal.worker;

import dev.handofffence.internal.admin.RoleInspection;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.WakeSql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a worker, reports that it is alive, and listens for notifications, from one thread on
 * one connection of its own. Each report also proves that the listening session lives. Thread-safe.
 */
final class Heartbeat {

  private static final Logger LOG = LoggerFactory.getLogger(Heartbeat.class);

  private static final int LIFE_IN_HEARTBEATS = 4;

  /** How long the thread, while it listens, hears nothing else. */
  private static final Duration SLICE = Duration.ofMillis(100);

  private static final Duration PATIENCE_AT_THE_END = Duration.ofSeconds(1);

  private static final Set<String> STEPS_AROUND = Set.of("SUPERUSER", "BYPASSRLS");

  private final StoreIdentity store;
  private final StoreConnection connection;
  private final WorkerSql.Self self;
  private final WorkerConfig options;
  private final BooleanSupplier hasNothingToDo;
  private final Runnable onNews;
  private final NotificationLimit limit = new NotificationLimit(System::nanoTime);
  private final Loop loop = new Loop("presence", "Reporting to the store", this::step, this::end);

  private volatile boolean registered;
  private volatile boolean drainRequested;

  /** These belong to the thread. */
  private long reportAt = System.nanoTime();

  private boolean isNotified;

  /** When the last report was sent: acceptance believes in it for the life of this worker. */
  private long reportedAt = System.nanoTime();

  private boolean knowsItsRole;

  /**
   * Starts nothing yet.
   *
   * @param hasNothingToDo whether the worker should be notified of new Work
   * @param onNews runs on the thread when there may be Work, or something has changed
   */
  Heartbeat(WorkerConfig options, BooleanSupplier hasNothingToDo, Runnable onNews) {
    this.store = options.store();
    this.connection = new StoreConnection(options.runtimeDataSource());
    this.self =
        new WorkerSql.Self(
            options.workerId(),
            options.name(),
            options.heartbeatInterval().multipliedBy(LIFE_IN_HEARTBEATS));
    this.options = options;
    this.hasNothingToDo = hasNothingToDo;
    this.onNews = onNews;
  }

  Loop loop() {
    return loop;
  }

  boolean isRegistered() {
    return registered;
  }

  /** Whether an operator asked this worker to take no more Work. */
  boolean drainRequested() {
    return drainRequested;
  }

  private long step() throws SQLException {
    boolean notify =
        options.useNotifications() && hasNothingToDo.getAsBoolean() && !limit.isExceeded();
    if (!connection.isOpen()) {
      isNotified = false; // a new session has heard nothing
      reportAt = System.nanoTime();
    }
    if (notify != isNotified || reportAt - System.nanoTime() <= 0) {
      report(notify);
    }
    if (!options.useNotifications()) {
      return Math.min(SLICE.toNanos(), reportAt - System.nanoTime());
    }
    int heard = connection.inOneRoundTrip(c -> WakeSql.await(c, SLICE));
    limit.heard(heard);
    if (heard > 0) {
      onNews.run();
    }
    return 0;
  }

  private void report(boolean notify) throws SQLException {
    long sentAt = System.nanoTime();
    WorkerSql.Answer answer =
        connection.inOneRoundTrip(
            c -> WorkerSql.report(c, store, self, notify, options.useNotifications()));
    StoreCheck.require(answer.store(), store);

    reportAt =
        System.nanoTime() + options.heartbeatInterval().toNanos(); // a refusal is asked about again
    boolean wasNotified = isNotified && System.nanoTime() - reportedAt < self.life().toNanos();
    boolean isNews =
        !registered || drainRequested != answer.drainRequested() || (notify && !wasNotified);
    reportedAt = sentAt;
    registered = true;
    drainRequested = answer.drainRequested();
    isNotified = notify;
    warnOfPowers();
    if (isNews) {
      onNews.run(); // what was accepted before was not notified
    }
  }

  /**
   * A role that row-level security does not bind works all the same, and the mistake would stay
   * unseen.
   */
  private void warnOfPowers() throws SQLException {
    if (!knowsItsRole) {
      Set<String> powers = connection.inOneRoundTrip(RoleInspection::powers);
      knowsItsRole = true;
      powers.retainAll(STEPS_AROUND);
      if (!powers.isEmpty()) {
        LOG.warn(
            "The runtime's role has {}: row-level security does not isolate scopes from it. Log in"
                + " as a role without that power.",
            String.join(", ", powers));
      }
    }
  }

  private void end() {
    try {
      if (connection.isOpen()) {
        connection.inOneRoundTrip(
            PATIENCE_AT_THE_END,
            c -> {
              WorkerSql.leave(c, store, self);
              return true;
            });
      }
    } catch (SQLException | RuntimeException e) {
      LOG.info("The worker could not say that it stopped: {}", Failures.describe(e));
    } finally {
      connection.close();
    }
  }
}
