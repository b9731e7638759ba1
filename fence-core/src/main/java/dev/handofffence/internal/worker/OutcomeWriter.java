package dev.handofffence.internal.worker;

import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.thread.Threads;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records how attempts ended: many in one commit, from one thread on a connection of its own.
 *
 * <p>A report waits for others for 5 ms at most. One that must not be lost with the process is sent
 * at once and takes the others along. One that the store leaves out, or refuses, is sent again
 * alone.
 */
final class OutcomeWriter {

  private static final Logger LOG = LoggerFactory.getLogger(OutcomeWriter.class);

  private static final long GATHERING_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Short attempts that began together end together: a moment later there are more reports. */
  private static final Duration MOMENT = Duration.ofNanos(100_000);

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int BATCH = 200;

  /** An executor that has left its transaction open must not hold up the reports of the others. */
  private static final Duration PATIENCE = Duration.ofMillis(50);

  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MOST_DOUBLINGS = 6;

  /** This many different reports refused in a row are taken for a fault of the store. */
  private static final int REFUSALS_OF_AN_OUTAGE = 3;

  private final Leases leases;
  private final StoreConnection connection;
  private final boolean keepsReportsInAnOutage;
  private final Loop loop = new Loop("reports", "Recording reports", this::step, this::end);
  private final Queue<Attempt> ended = new ConcurrentLinkedQueue<>();

  private volatile boolean closed;

  /** These belong to the thread. */
  private final List<Attempt> gathered = new ArrayList<>();

  private final List<Alone> alone = new ArrayList<>();
  private long sendAt;
  private int refusedInARow;

  /** A report that is sent by itself, and again until it is answered. */
  private record Alone(Attempt attempt, int tries, long dueAt, boolean wasRefused) {

    static Alone now(Attempt attempt) {
      return new Alone(attempt, 0, System.nanoTime(), false);
    }
  }

  /**
   * Starts nothing yet.
   *
   * @param keepsReportsInAnOutage whether a report outlives its lease while the store does not
   *     answer: a host's does, a pass ends
   */
  OutcomeWriter(Leases leases, StoreConnection connection, boolean keepsReportsInAnOutage) {
    this.leases = leases;
    this.connection = connection;
    this.keepsReportsInAnOutage = keepsReportsInAnOutage;
  }

  Loop loop() {
    return loop;
  }

  /**
   * Takes an attempt over that has its report. A thread without memory waits until there is some.
   */
  void add(Attempt attempt) {
    while (!offered(attempt)) {
      Threads.pause(Duration.ofMillis(10));
    }
    loop.wakeBy(System.nanoTime() + (attempt.isUrgent() ? 0 : GATHERING_NANOS));
    if (closed) {
      dropRest();
    }
  }

  private boolean offered(Attempt attempt) {
    try {
      return ended.offer(attempt);
    } catch (OutOfMemoryError e) {
      return false;
    }
  }

  private long step() throws SQLException {
    try {
      connection.open();
      gather(System.nanoTime());
      boolean isDue = !gathered.isEmpty() && sendAt - System.nanoTime() <= 0;
      if (isDue || gathered.size() >= BATCH) {
        Threads.pause(MOMENT);
        gather(System.nanoTime());
        sendTogether(gathered.subList(0, Math.min(BATCH, gathered.size())));
      }
      sendAlone();
      connection.open(); // a report that was refused may have cost it
    } catch (SQLException | RuntimeException | Error e) {
      if (!keepsReportsInAnOutage) {
        giveUp(HealthIssue.of(e), attempt -> !attempt.hasLease(System.nanoTime()));
      }
      throw e;
    }
    return untilNext();
  }

  private void gather(long now) {
    for (Attempt next = ended.poll(); next != null; next = ended.poll()) {
      long due = now + (next.isUrgent() ? 0 : GATHERING_NANOS);
      sendAt = gathered.isEmpty() || due - sendAt < 0 ? due : sendAt;
      gathered.add(next);
    }
  }

  private long untilNext() {
    long now = System.nanoTime();
    long next = gathered.isEmpty() ? IDLE_NANOS : sendAt - now;
    for (Alone each : alone) {
      next = Math.min(next, each.dueAt - now);
    }
    return next;
  }

  private void sendTogether(List<Attempt> batch) throws SQLException {
    try {
      List<AttemptOutcome> reports = batch.stream().map(Attempt::report).toList();
      List<@Nullable NextState> ends = connection.inOneRoundTrip(c -> leases.finish(c, reports));
      for (int i = 0; i < batch.size(); i++) {
        NextState next = ends.get(i);
        if (next == null) {
          alone.add(Alone.now(batch.get(i)));
        } else {
          recorded(batch.get(i), next);
        }
      }
    } catch (SQLException | RuntimeException | Error e) {
      if (!FailureKind.of(e).mayConcernOneRow()) {
        throw e;
      }
      batch.forEach(attempt -> alone.add(Alone.now(attempt)));
    }
    batch.clear();
  }

  private void sendAlone() throws SQLException {
    for (Alone each : List.copyOf(alone)) {
      if (each.dueAt - System.nanoTime() <= 0) {
        send(each);
      }
    }
  }

  private void send(Alone report) throws SQLException {
    Attempt attempt = report.attempt;
    try {
      recorded(
          attempt, connection.inOneRoundTrip(c -> leases.finishOne(c, attempt.report(), PATIENCE)));
      alone.remove(report);
    } catch (UnusableStoreException e) { // nothing of this runtime can be recorded any more
      giveUp(HealthIssue.of(e), any -> true);
      throw e;
    } catch (SQLException | RuntimeException | Error e) {
      FailureKind kind = FailureKind.of(e);
      if (kind == FailureKind.BUSY) {
        again(report, report.wasRefused);
      } else if (kind.mayConcernOneRow()) {
        refused(report, e);
        if (refusedInARow >= REFUSALS_OF_AN_OUTAGE && !alone.isEmpty()) {
          throw e; // the store refuses all reports: the worker must not go on
        }
      } else {
        throw e;
      }
    }
  }

  private void again(Alone report, boolean wasRefused) {
    long pause = FIRST_PAUSE_NANOS << Math.min(report.tries, MOST_DOUBLINGS);
    alone.remove(report);
    alone.add(new Alone(report.attempt, report.tries + 1, System.nanoTime() + pause, wasRefused));
  }

  private void refused(Alone report, Throwable failure) {
    if (!report.wasRefused) {
      refusedInARow++;
      LOG.warn(
          "The report of Work {} cannot be recorded: {}",
          report.attempt.workId(),
          Failures.describe(failure));
    }
    if (report.attempt.hasLease(System.nanoTime())) {
      again(report, true);
    } else {
      alone.remove(report);
      report.attempt.engine().closed(report.attempt, null);
    }
  }

  private void recorded(Attempt attempt, NextState next) {
    refusedInARow = 0;
    attempt.engine().closed(attempt, next);
  }

  /** Drops reports: recovery decides about their Work by what is committed. */
  private void giveUp(HealthIssue why, Predicate<Attempt> condition) {
    gather(System.nanoTime());
    List<Attempt> dropped =
        Stream.concat(gathered.stream(), alone.stream().map(Alone::attempt))
            .filter(condition)
            .toList();
    gathered.removeAll(dropped);
    alone.removeIf(each -> dropped.contains(each.attempt));
    for (Attempt attempt : dropped) {
      LOG.warn("The report of Work {} is given up: {}", attempt.workId(), why.text());
      attempt.engine().tally().stopped(why.problem());
      attempt.engine().closed(attempt, null);
    }
  }

  /** An executor that returns after the end of its host finds no thread that records its report. */
  private void end() {
    connection.close();
    closed = true;
    dropRest();
  }

  private void dropRest() {
    for (Attempt next = ended.poll(); next != null; next = ended.poll()) {
      next.engine().closed(next, null);
    }
  }
}
