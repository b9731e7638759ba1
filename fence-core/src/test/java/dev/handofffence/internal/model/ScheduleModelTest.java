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
      Set<Flag> now = pending.remove();
      if (seen.add(now)) {
        fire(now, Flag.FIRST_FIRES);
        fire(now, Flag.SECOND_FIRES);
        environment(now);
      }
    }
    return seen.stream().anyMatch(state -> state.contains(Flag.VIOLATED));
  }

  private void fire(Set<Flag> now, Flag worker) {
    if (now.contains(worker)) {
      Set<Flag> crashed = without(now, worker);
      Set<Flag> enqueued =
          with(crashed, now.contains(Flag.DELETED) ? Flag.VIOLATED : Flag.ENQUEUED);
      boolean ambiguous =
          now.contains(Flag.RESTORED) && safeguards.contains(Safeguard.LOST_RUN_IS_AMBIGUOUS);
      if (!now.contains(Flag.ENQUEUED) && !ambiguous) {
        enqueued.add(Flag.READY);
      }
      pending.add(safeguards.contains(Safeguard.ONE_COMMIT) ? crashed : enqueued);
      pending.add(with(enqueued, Flag.ADVANCED));
    } else if (!isLocked(now) && !now.contains(Flag.ADVANCED) && !now.contains(Flag.DELETED)) {
      pending.add(with(now, worker));
    }
  }

  private void environment(Set<Flag> now) {
    if (!isLocked(now)) {
      pending.add(with(now, Flag.DELETED));
    }
    if (now.contains(Flag.READY)) {
      pending.add(
          with(without(now, Flag.READY), now.contains(Flag.SENT) ? Flag.VIOLATED : Flag.SENT));
    } else {
      pending.add(without(now, Flag.ENQUEUED)); // retention deletes the key
    }
    pending.add(now.contains(Flag.SENT) ? Set.of(Flag.RESTORED, Flag.SENT) : Set.of(Flag.RESTORED));
  }

  private boolean isLocked(Set<Flag> now) {
    return safeguards.contains(Safeguard.ROW_LOCK)
        && (now.contains(Flag.FIRST_FIRES) || now.contains(Flag.SECOND_FIRES));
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
