package dev.handofffence.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks a small model of one run of a schedule. The run must cause at most one effect, and must
 * not be enqueued after the schedule is deleted.
 *
 * <p>Two workers compete to enqueue the run. At any time a worker can crash, the schedule can be
 * deleted, retention can remove the job's key, or a backup can be restored. {@link ProtocolTest}
 * covers what happens to a job after it is enqueued.
 */
class ScheduleModelTest {
  enum Safeguard {
    /** A worker locks the schedule's row while it fires the schedule, that is, enqueues the run. */
    ROW_LOCK,
    /** One transaction enqueues the job and advances the schedule to its next run. */
    ONE_COMMIT,
    /**
     * A run that is enqueued after a restore is ambiguous, because its effect may have happened
     * before the restore.
     */
    LOST_RUN_IS_AMBIGUOUS
  }

  /** A fact about the system. A state of the model is the set of facts that are true. */
  private enum Flag {
    WORKER_A_FIRING,
    WORKER_B_FIRING,
    SCHEDULE_ADVANCED,
    SCHEDULE_DELETED,
    ENQUEUED,
    READY,
    SENT,
    RESTORED,
    VIOLATED
  }

  private final Set<Safeguard> safeguards = EnumSet.allOf(Safeguard.class);
  private final Deque<Set<Flag>> pending = new ArrayDeque<>();

  @Test
  void allSafeguards_preventEveryViolation() {
    assertThat(findsViolation()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void everySafeguard_isNecessary(Safeguard removed) {
    safeguards.remove(removed);
    assertThat(findsViolation()).isTrue();
  }

  private boolean findsViolation() {
    Set<Set<Flag>> seen = new HashSet<>();
    pending.add(Set.of());
    while (!pending.isEmpty()) {
      Set<Flag> current = pending.remove();
      if (seen.add(current)) {
        fire(current, Flag.WORKER_A_FIRING);
        fire(current, Flag.WORKER_B_FIRING);
        environment(current);
      }
    }
    return seen.stream().anyMatch(state -> state.contains(Flag.VIOLATED));
  }

  /**
   * Adds the worker's next steps: an idle worker starts to fire the schedule, and a worker that is
   * already firing it commits or crashes.
   */
  private void fire(Set<Flag> current, Flag worker) {
    if (current.contains(worker)) {
      Set<Flag> crashed = without(current, worker);
      Set<Flag> enqueued =
          with(crashed, current.contains(Flag.SCHEDULE_DELETED) ? Flag.VIOLATED : Flag.ENQUEUED);
      boolean ambiguous =
          current.contains(Flag.RESTORED) && safeguards.contains(Safeguard.LOST_RUN_IS_AMBIGUOUS);
      if (!current.contains(Flag.ENQUEUED) && !ambiguous) {
        enqueued.add(Flag.READY);
      }
      pending.add(safeguards.contains(Safeguard.ONE_COMMIT) ? crashed : enqueued);
      pending.add(with(enqueued, Flag.SCHEDULE_ADVANCED));
    } else if (!isLocked(current)
        && !current.contains(Flag.SCHEDULE_ADVANCED)
        && !current.contains(Flag.SCHEDULE_DELETED)) {
      pending.add(with(current, worker));
    }
  }

  /** Adds the other steps: deleting the schedule, sending, retention and restoring a backup. */
  private void environment(Set<Flag> current) {
    if (!isLocked(current)) {
      pending.add(with(current, Flag.SCHEDULE_DELETED));
    }
    if (current.contains(Flag.READY)) {
      pending.add(
          with(
              without(current, Flag.READY),
              current.contains(Flag.SENT) ? Flag.VIOLATED : Flag.SENT));
    } else {
      pending.add(without(current, Flag.ENQUEUED)); // retention deletes the key
    }
    pending.add(
        current.contains(Flag.SENT) ? Set.of(Flag.RESTORED, Flag.SENT) : Set.of(Flag.RESTORED));
  }

  private boolean isLocked(Set<Flag> current) {
    return safeguards.contains(Safeguard.ROW_LOCK)
        && (current.contains(Flag.WORKER_A_FIRING) || current.contains(Flag.WORKER_B_FIRING));
  }

  private static Set<Flag> with(Set<Flag> state, Flag flag) {
    Set<Flag> copy = new HashSet<>(state);
    copy.add(flag);
    return copy;
  }

  private static Set<Flag> without(Set<Flag> state, Flag flag) {
    Set<Flag> copy = new HashSet<>(state);
    copy.remove(flag);
    return copy;
  }
}
