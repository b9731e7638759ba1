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

/** Determines which transactions block on an open handoff and which can deadlock. */
final class Locking {

  private final Set<Rule> rules;
  private final Set<Transaction> waitsForHandoff = EnumSet.noneOf(Transaction.class);

  /** Maps a transaction to those with which it can deadlock, if any. */
  private final Map<Transaction, Set<Transaction>> deadlocks = new EnumMap<>(Transaction.class);

  /** The transactions that each actor could begin now. */
  private final List<Set<Transaction>> begins =
      Stream.<Set<Transaction>>generate(() -> EnumSet.noneOf(Transaction.class))
          .limit(State.ACTORS)
          .toList();

  Locking(Set<Rule> rules) {
    this.rules = rules;
    for (Transaction t : Transaction.values()) {
      if (waits(locks(t), heldByHandoff())) {
        waitsForHandoff.add(t);
      }
      for (Transaction other : Transaction.values()) {
        if (canDeadlock(locks(t), locks(other))) {
          deadlocks.computeIfAbsent(t, x -> EnumSet.noneOf(Transaction.class)).add(other);
        }
      }
    }
  }

  private List<Lock> locks(Transaction t) {
    List<Lock> locks = new ArrayList<>(t.locks);
    if (t == Transaction.RECORD_OUTCOME && !rules.contains(Rule.LOCKS_IN_ONE_ORDER)) {
      locks.remove(Lock.WORK);
      locks.add(Lock.WORK);
    }
    if (!rules.contains(Rule.ENDING_A_CLAIM_LOCKS_FOR_UPDATE)) {
      locks.replaceAll(lock -> lock == Lock.DISPATCH ? Lock.DISPATCH_NO_KEY_UPDATE : lock);
    }
    return locks;
  }

  /**
   * Returns the handoff locks that the invariants need. The scope, job and permit locks only make
   * the refusal code deterministic and are omitted.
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

  private static boolean waits(List<Lock> wanted, List<Lock> held) {
    return wanted.stream().anyMatch(lock -> held.stream().anyMatch(lock::excludes));
  }

  /** Returns whether each transaction can hold a lock that the other needs next. */
  private static boolean canDeadlock(List<Lock> one, List<Lock> other) {
    for (int i = 1; i < one.size(); i++) {
      for (int j = 1; j < other.size(); j++) {
        List<Lock> held = one.subList(0, i);
        List<Lock> heldByOther = other.subList(0, j);
        if (!waits(held, heldByOther)
            && waits(List.of(one.get(i)), heldByOther)
            && waits(List.of(other.get(j)), held)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Clears the candidate transactions before a new state is explored. */
  void reset() {
    begins.forEach(Set::clear);
  }

  /** Registers a candidate transaction and returns whether it can acquire its locks. */
  boolean begin(int actor, Transaction t, State s) {
    begins.get(actor).add(t);
    for (int i = 0; i < State.WORKERS; i++) {
      if (i != actor && s.actors[i].step == Step.IN_HANDOFF && waitsForHandoff.contains(t)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether two transactions that can begin in the current state can deadlock. */
  boolean canDeadlock() {
    return deadlocks.entrySet().stream().anyMatch(pair -> canBegin(pair.getKey(), pair.getValue()));
  }

  private boolean canBegin(Transaction t, Set<Transaction> partners) {
    for (Set<Transaction> mine : begins) {
      for (Set<Transaction> others : begins) {
        if (mine != others && mine.contains(t) && !Collections.disjoint(others, partners)) {
          return true;
        }
      }
    }
    return false;
  }
}
