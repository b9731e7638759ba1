package dev.handofffence.internal.attempt;

import dev.handofffence.internal.claim.Backlog;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToIntFunction;

/**
 * Limits claims while outcomes wait to be recorded, because a crash would lose them (protocol
 * section 4). Thread-safe.
 *
 * <p>Recording an outcome can read all permits of its job, one per claim. A job is <em>old</em> if
 * it may have been claimed {@linkplain Attempt#isSlowToRecord many times}, which makes it slow to
 * record. Too many ordinary outcomes stop all of the worker's claims. Those of old jobs are counted
 * separately, so that they stop only the claims of their own backlog or contract. So are those of a
 * batch, which arrive by the thousand.
 */
final class UnrecordedOutcomes {

  private static final int MAX_ORDINARY = 1_500;
  private static final int MAX_OLD_PER_BACKLOG = 50;
  private static final int MAX_OLD_PER_CONTRACT = 500;

  private final Set<Attempt> ordinary = ConcurrentHashMap.newKeySet();
  private final Set<Attempt> old = ConcurrentHashMap.newKeySet();

  void add(Attempt attempt) {
    setOf(attempt).add(attempt);
  }

  void remove(Attempt attempt) {
    setOf(attempt).remove(attempt);
  }

  private Set<Attempt> setOf(Attempt attempt) {
    return attempt.isSlowToRecord() ? old : ordinary;
  }

  /** Whether the worker must claim nothing. */
  boolean isFull() {
    return ordinary.size() >= MAX_ORDINARY;
  }

  /** Returns how many jobs of a backlog the next claim may take. */
  ToIntFunction<Backlog> room() {
    Map<Backlog, Integer> ofBacklog = new HashMap<>();
    Map<String, Integer> ofContract = new HashMap<>();
    for (Attempt attempt : old) {
      ofBacklog.merge(attempt.backlog(), 1, Integer::sum);
      ofContract.merge(attempt.backlog().contract(), 1, Integer::sum);
    }
    return backlog -> {
      int waiting = ofBacklog.getOrDefault(backlog, 0);
      if (waiting >= MAX_OLD_PER_BACKLOG
          || ofContract.getOrDefault(backlog.contract(), 0) >= MAX_OLD_PER_CONTRACT) {
        return 0;
      }
      // Claiming an old job reads its history too. So once a backlog is known to have old jobs, its
      // claims are small.
      return waiting == 0 ? Integer.MAX_VALUE : MAX_OLD_PER_BACKLOG;
    };
  }
}
