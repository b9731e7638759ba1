package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Step;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Models PostgreSQL's locks for the model checker. Determines which transactions must wait for an
 * open handoff transaction, and which transactions can deadlock.
 */
final class Locking {

  private final Set<Rule> rules;
  private final Set<Transaction> waitsForHandoff = EnumSet.noneOf(Transaction.class);

  /** Maps a transaction to those with which it can deadlock, if any. */
  private final Map<Transaction, Set<Transaction>> deadlocks = new EnumMap<>(Transaction.class);

  /** The candidate transactions: those that each actor could begin in the current state. */
  private final List<Set<Transaction>> candidates =
      Stream.<Set<Transaction>>generate(() -> EnumSet.noneOf(Transaction.class))
          .limit(State.ACTORS)
          .toList();

  Locking(Set<Rule> rules) {
    this.rules = rules;
    for (Transaction transaction : Transaction.values()) {
      if (conflicts(locks(transaction), heldByHandoff())) {
        waitsForHandoff.add(transaction);
      }
      for (Transaction other : Transaction.values()) {
        if (canDeadlock(locks(transaction), locks(other))) {
          deadlocks.computeIfAbsent(transaction, x -> EnumSet.noneOf(Transaction.class)).add(other);
        }
      }
    }
  }

  private List<Lock> locks(Transaction transaction) {
    List<Lock> locks = new ArrayList<>(transaction.locks);
    if (transaction == Transaction.RECORD_OUTCOME && !rules.contains(Rule.LOCKS_IN_ONE_ORDER)) {
      locks.remove(Lock.WORK);
      locks.add(Lock.WORK);
    }
    if (!rules.contains(Rule.ENDING_A_CLAIM_LOCKS_FOR_UPDATE)) {
      locks.replaceAll(lock -> lock == Lock.DISPATCH ? Lock.DISPATCH_NO_KEY_UPDATE : lock);
    }
    return locks;
  }

  /**
   * Returns the locks that an open handoff holds in the model. A real handoff also locks the scope,
   * and the full entry locks the job and permit. The model omits those locks, because no invariant
   * depends on them. They affect only which diagnostic code a refused handoff reports.
   */
  private List<Lock> heldByHandoff() {
    List<Lock> locks = new ArrayList<>();
    if (rules.contains(Rule.HANDOFF_HOLDS_EPOCH)) {
      locks.add(Lock.EPOCH_SHARED);
    }
    if (rules.contains(Rule.HANDOFF_HOLDS_DISPATCH_ROW)) {
      locks.add(Lock.DISPATCH_KEY_SHARE);
    }
    return locks;
  }

  /** Returns whether the locks of recovery's first statement exclude an open handoff. */
  boolean recoveryExcludesHandoff() {
    return conflicts(
        rules.contains(Rule.RECOVERY_LOCKS_DISPATCH_ROW_FIRST)
            ? List.of(Lock.WORK, Lock.DISPATCH)
            : List.of(Lock.WORK),
        heldByHandoff());
  }

  private static boolean conflicts(List<Lock> requested, List<Lock> held) {
    return requested.stream().anyMatch(lock -> held.stream().anyMatch(lock::excludes));
  }

  /** Returns whether each transaction can hold a lock that the other needs next. */
  private static boolean canDeadlock(List<Lock> one, List<Lock> other) {
    for (int i = 1; i < one.size(); i++) {
      for (int j = 1; j < other.size(); j++) {
        List<Lock> held = one.subList(0, i);
        List<Lock> heldByOther = other.subList(0, j);
        if (!conflicts(held, heldByOther)
            && conflicts(List.of(one.get(i)), heldByOther)
            && conflicts(List.of(other.get(j)), held)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Clears the candidate transactions before a new state is explored. */
  void reset() {
    candidates.forEach(Set::clear);
  }

  /** Registers a candidate transaction and returns whether it can acquire its locks. */
  boolean begin(int actor, Transaction transaction, State state) {
    candidates.get(actor).add(transaction);
    for (int i = 0; i < State.WORKERS; i++) {
      if (i != actor
          && state.actors[i].step == Step.IN_HANDOFF
          && waitsForHandoff.contains(transaction)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether two transactions that can begin in the current state can deadlock. */
  boolean canDeadlock() {
    return deadlocks.entrySet().stream().anyMatch(pair -> canBegin(pair.getKey(), pair.getValue()));
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean canBegin(Transaction transaction, Set<Transaction> partners) {
    for (Set<Transaction> first : candidates) {
      for (Set<Transaction> second : candidates) {
        if (first != second
            && first.contains(transaction)
            && !Collections.disjoint(second, partners)) {
          return true;
        }
      }
    }
    return false;
  }
}
