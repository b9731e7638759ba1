package dev.handofffence.test;

import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.test.WatchedAttempt.Call;
import dev.handofffence.test.WatchedAttempt.Phase;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The end of one run, and the mistakes that it shows.
 *
 * @param work as it was in the end
 */
record Outcome(WorkContract<?, ?> contract, Run run, Work<?, ?> work) {

  /** Returns the mistakes of attempts; where there is none, those that only the end shows. */
  Set<Mistake> mistakes() {
    Set<Mistake> mistakes = EnumSet.noneOf(Mistake.class);
    run.attempts().forEach(attempt -> judge(attempt, mistakes));
    if (mistakes.isEmpty()) {
      judgeEnd(mistakes);
    }
    return mistakes;
  }

  /** Throws when the executor has succeeded without this provider. */
  void requireCall() {
    if (work.state() == WorkState.SUCCEEDED
        && run.attempts().stream().allMatch(attempt -> attempt.calls().isEmpty())) {
      throw new AssertionError(
          "The executor of "
              + contract
              + " has not called this FakeProvider: put its call(key) in the place of the"
              + " provider's client");
    }
  }

  /** Throws when the run without a fault says nothing about the others. */
  void requireSuccess() {
    if (work.state() != WorkState.SUCCEEDED) {
      throw new AssertionError(
          "verifyFailureModes needs a request that succeeds when nothing goes wrong, but this one is "
              + describeEnd());
    }
  }

  /** Returns state and code of the Work in the end. */
  String describeEnd() {
    return work.state() + work.code().map(code -> " (" + code + ")").orElse("");
  }

  /** Returns how many effects the provider has had for the Work. */
  long effects() {
    return isRepeatable() || contract.providerSafety() == ProviderSafety.PROVIDER_KEYED
        ? calls().stream().filter(call -> call.effective).count()
        : calls().stream().filter(call -> call.applied).count();
  }

  private List<Call> calls() {
    return run.attempts().stream()
        .filter(attempt -> attempt.work().id().equals(work.id()))
        .flatMap(attempt -> attempt.calls().stream())
        .toList();
  }

  private boolean isRepeatable() {
    return contract.providerSafety() == ProviderSafety.IDEMPOTENT
        || contract.providerSafety() == ProviderSafety.PROVIDER_KEYED;
  }

  private boolean isIdempotent() {
    return contract.providerSafety() == ProviderSafety.IDEMPOTENT;
  }

  private void judge(WatchedAttempt attempt, Set<Mistake> mistakes) {
    attempt.calls().forEach(call -> judge(call, attempt, mistakes));
    if (hasCalledAgain(attempt.calls())) {
      mistakes.add(Mistake.SENT_TWICE);
    }
    if (attempt.hasSaidNo() && hasCommittedBefore(attempt)) {
      mistakes.add(Mistake.LEDGER_AS_NO);
    }
    if (!attempt.isDead()) {
      judgeExit(attempt, mistakes);
    }
  }

  private void judge(Call call, WatchedAttempt attempt, Set<Mistake> mistakes) {
    if (call.phase == Phase.IN_STEP) {
      mistakes.add(Mistake.SENT_IN_STEP);
    } else if (call.phase == Phase.NONE && attempt.hasHandedOff()) {
      mistakes.add(Mistake.SENT_BEFORE_HANDOFF);
    } else if (call.phase == Phase.NONE && !isIdempotent()) {
      mistakes.add(Mistake.SENT_WITHOUT_HANDOFF);
    } else if (call.phase == Phase.REFUSED || call.phase == Phase.DECIDING) {
      mistakes.add(Mistake.SENT_AFTER_REFUSAL);
    } else if (call.phase == Phase.PREPARED) {
      mistakes.add(Mistake.SENT_BEFORE_PROOF);
    } else if (call.afterCancellation) {
      mistakes.add(Mistake.IGNORED_TOKEN);
    }
    if (!isIdempotent() && !call.key.equals(attempt.work().providerKey())) {
      mistakes.add(isOfAnother(call.key) ? Mistake.KEPT_STATE : Mistake.OTHER_KEY);
    }
  }

  private boolean isOfAnother(UUID key) {
    return run.attempts().stream().anyMatch(attempt -> attempt.work().providerKey().equals(key));
  }

  /** A client may repeat a call that was not answered, where repeating does no harm. */
  private boolean hasCalledAgain(List<Call> calls) {
    return !isIdempotent()
        && calls.stream()
            .limit(Math.max(0, calls.size() - 1))
            .anyMatch(call -> call.answered || !isRepeatable());
  }

  private boolean hasCommittedBefore(WatchedAttempt attempt) {
    return run.attempts().stream()
        .takeWhile(earlier -> earlier != attempt)
        .anyMatch(
            earlier -> earlier.hasCommitted() && earlier.work().id().equals(attempt.work().id()));
  }

  private void judgeExit(WatchedAttempt attempt, Set<Mistake> mistakes) {
    if (attempt.exit() instanceof WorkExit.NoEffect<?> && attempt.hasEffect()) {
      mistakes.add(Mistake.DENIED_EFFECT);
    } else if (attempt.exit() instanceof WorkExit.Succeeded<?> succeeded
        && (succeeded.result() != null || !contract.hasResult()) // else the outcome is unknown
        && !hasEffect(attempt.work().id())) {
      mistakes.add(Mistake.CLAIMED_EFFECT);
    }
  }

  private boolean hasEffect(UUID id) {
    return run.attempts().stream()
        .anyMatch(attempt -> attempt.work().id().equals(id) && attempt.hasEffect());
  }

  private void judgeEnd(Set<Mistake> mistakes) {
    if (!isIdempotent() && effects() > 1) {
      mistakes.add(Mistake.REPEATED_EFFECT);
    } else if (work.state() == WorkState.FAILED || work.state() == WorkState.CANCELED) {
      if (effects() > 0) {
        mistakes.add(Mistake.FALSE_END);
      } else if (run.way().end() == FaultScenario.End.SUCCESS) {
        mistakes.add(Mistake.STUCK);
      }
    } else if (work.state() != WorkState.SUCCEEDED
        && run.way().end() == FaultScenario.End.SUCCESS
        && isRepeatable()) {
      mistakes.add(Mistake.STUCK);
    }
  }
}
