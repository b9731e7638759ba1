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
 * Explores one planned time with two workers, crashes, deletion, key expiry and restores. The main
 * model covers the job from its enqueue on.
 */
class ScheduleModelTest {
  enum Safeguard {
    ROW_LOCK,
    ONE_COMMIT,
    LOST_RUN_IS_AMBIGUOUS
  }

  private enum Flag {
    FIRST_FIRES,
    SECOND_FIRES,
    ADVANCED,
    DELETED,
    ENQUEUED,
    READY,
    SENT,
    RESTORED,
    VIOLATED
  }

  private final Set<Safeguard> safeguards = EnumSet.allOf(Safeguard.class);
  private final Deque<Set<Flag>> pending = new ArrayDeque<>();

  @Test
  void allSafeguards_giveOneEffect() {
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
        fire(current, Flag.FIRST_FIRES);
        fire(current, Flag.SECOND_FIRES);
        environment(current);
      }
    }
    return seen.stream().anyMatch(state -> state.contains(Flag.VIOLATED));
  }

  private void fire(Set<Flag> current, Flag worker) {
    if (current.contains(worker)) {
      Set<Flag> crashed = without(current, worker);
      Set<Flag> enqueued =
          with(crashed, current.contains(Flag.DELETED) ? Flag.VIOLATED : Flag.ENQUEUED);
      boolean ambiguous =
          current.contains(Flag.RESTORED) && safeguards.contains(Safeguard.LOST_RUN_IS_AMBIGUOUS);
      if (!current.contains(Flag.ENQUEUED) && !ambiguous) {
        enqueued.add(Flag.READY);
      }
      pending.add(safeguards.contains(Safeguard.ONE_COMMIT) ? crashed : enqueued);
      pending.add(with(enqueued, Flag.ADVANCED));
    } else if (!isLocked(current)
        && !current.contains(Flag.ADVANCED)
        && !current.contains(Flag.DELETED)) {
      pending.add(with(current, worker));
    }
  }

  private void environment(Set<Flag> current) {
    if (!isLocked(current)) {
      pending.add(with(current, Flag.DELETED));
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
        && (current.contains(Flag.FIRST_FIRES) || current.contains(Flag.SECOND_FIRES));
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
