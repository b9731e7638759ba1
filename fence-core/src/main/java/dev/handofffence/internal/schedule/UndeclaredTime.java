package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.WORKER;

import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.TimeLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The time during which the application's workers ran without declaring a schedule that is now
 * overdue, for example because a release had removed it. The schedule was then switched off, so the
 * runs in this time are skipped, whereas those missed in an outage may be caught up.
 *
 * <p>A daily, weekly or monthly schedule must run once for every period, so {@link Firing} never
 * skips its runs for this reason.
 */
record UndeclaredTime(Instant from, Instant until) {
  /** An empty range, which contains no run. */
  static final UndeclaredTime NONE = new UndeclaredTime(Instant.MAX, Instant.MIN);

  /**
   * Derives the time from the workers' start times and heartbeats. It covers the workers that ran
   * before the first one that declared the schedule again. Such a worker counts only if it shares a
   * contract with that one, which shows that it belongs to the same application. It must also have
   * run for over a minute, so that neither a restart nor the order in which workers start matters.
   *
   * @param workers the workers that were alive after the schedule had become overdue
   */
  static UndeclaredTime of(StoredSchedule schedule, List<Row> workers) {
    Row declarer =
        workers.stream()
            .filter(worker -> declares(worker, schedule))
            .min(Comparator.comparing(worker -> worker.get(WORKER.STARTED_AT)))
            .orElse(null);
    if (declarer == null) {
      // The schedule is being fired by a worker that is not in the list, as in runOnce, which sends
      // no heartbeats. It is then unknown since when the schedule has been declared again.
      return NONE;
    }
    // The workers' times use the database clock, and the runs use the schedule's clock. The offset
    // between them is zero unless the test kit has advanced the time.
    Duration offset = schedule.clockOffset();
    Instant declaredAt = declarer.get(WORKER.STARTED_AT);
    List<String> contracts = List.of(declarer.get(WORKER.CONTRACTS));
    UndeclaredTime time = NONE;
    for (Row worker : workers) {
      Instant from = latest(worker.get(WORKER.STARTED_AT).plus(offset), schedule.nextRun().at());
      Instant until = earliest(worker.get(FiringSql.LAST_SEEN_AT), declaredAt).plus(offset);
      if (from.plus(TimeLimits.MAX_LATENESS).isBefore(until)
          && Stream.of(worker.get(WORKER.CONTRACTS)).anyMatch(contracts::contains)) {
        time = new UndeclaredTime(earliest(time.from, from), latest(time.until, until));
      }
    }
    return time;
  }

  boolean contains(PlannedRun run) {
    return !run.at().isBefore(from) && !run.at().isAfter(until);
  }

  private static boolean declares(Row worker, StoredSchedule schedule) {
    return Stream.of(worker.get(WORKER.MANIFEST))
        .anyMatch(manifestEntry -> DeclaredSchedule.isAbout(manifestEntry, schedule));
  }

  private static Instant earliest(Instant first, Instant second) {
    return first.isBefore(second) ? first : second;
  }

  private static Instant latest(Instant first, Instant second) {
    return first.isAfter(second) ? first : second;
  }
}
