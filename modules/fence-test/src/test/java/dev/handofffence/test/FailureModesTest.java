package dev.handofffence.test;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkExit.failedWithoutEffect;
import static dev.handofffence.WorkExit.retryBeforeEffect;
import static dev.handofffence.WorkExit.succeeded;
import static dev.handofffence.test.TestingPageTest.normalizeWhitespace;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import org.jooq.DSLContext;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies correct executors and one faulty executor per detectable mistake. */
@FenceTest
final class FailureModesTest {

  private static final WorkContract<String, String> CONTRACT = contract(PROVIDER_KEYED);

  private final FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
  private final TestWorker worker;
  private final DSLContext db;

  FailureModesTest(TestWorker worker, DSLContext db) {
    this.worker = worker;
    this.db = db;
  }

  private static WorkContract<String, String> contract(ProviderSafety safety) {
    return WorkContract.of("charge-card", String.class, String.class, safety);
  }

  private interface Execution {
    WorkExit<String> execute(WorkContext<String, String> work) throws Exception;
  }

  private record Executor(WorkContract<String, String> contract, Execution execution)
      implements WorkExecutor<String, String> {

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) throws Exception {
      return execution.execute(work);
    }
  }

  private void check(WorkExecutor<String, String> executor) {
    worker.register(executor);
    worker.verifyFailureModes(executor.contract().request("order-1", "a card"), bank);
  }

  private void assertSafe(Execution execution) {
    assertThatCode(() -> check(new Executor(CONTRACT, execution))).doesNotThrowAnyException();
  }

  private void assertMistake(Mistake mistake, String when, Execution execution) {
    assertThatThrownBy(() -> check(new Executor(CONTRACT, execution)))
        .isInstanceOf(AssertionError.class)
        .message()
        .satisfies(
            message ->
                assertThat(normalizeWhitespace(message))
                    .contains(
                        mistake.symptom() + " Seen when " + when + ":", "Fix: " + mistake.fix()));
  }

  @Test
  void plainExecutor_passes() {
    assertSafe(work -> work.handOff(tx -> true).thenSend(bank::call));
  }

  @Test
  void manualResolutionExecutor_passes() {
    assertThatCode(
            () ->
                check(
                    new Executor(
                        contract(ProviderSafety.MANUAL_RESOLUTION),
                        work -> work.handOff(tx -> true).thenSend(bank::call))))
        .doesNotThrowAnyException();
  }

  @Test
  void idempotentExecutor_needsNoHandoff() {
    assertThatCode(
            () ->
                check(
                    new Executor(
                        contract(ProviderSafety.IDEMPOTENT),
                        work -> succeeded(bank.call(UUID.randomUUID())))))
        .doesNotThrowAnyException();
  }

  @Test
  @Tag("slow")
  void executorWithItsOwnTransactions_passes() {
    assertSafe(
        work ->
            handedOff(work) && !work.cancellation().isCancelled()
                ? succeeded(bank.call(work.providerKey()))
                : retryBeforeEffect("not_handed_off"));
  }

  private boolean handedOff(WorkContext<String, String> work) {
    try {
      OperationResult<HandoffResult> response =
          db.transactionResult(
              tx -> work.fence().execute(tx, (callbackTx, token) -> true, work.cancellation()));
      if (!response.isSuccess()) {
        return false;
      }
      work.fence().requireCommitted(response.orElseThrow());
      return true;
    } catch (CancellationException | DataAccessException | HandoffNotCommittedException e) {
      return false;
    }
  }

  /** An executor with a reconciler. */
  private record Reconciled(Execution execution, Function<UUID, Evidence<String>> response)
      implements WorkExecutor<String, String>, WorkReconciler<String, String> {

    @Override
    public WorkContract<String, String> contract() {
      return FailureModesTest.contract(ProviderSafety.RECONCILE_BEFORE_RETRY);
    }

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) throws Exception {
      return execution.execute(work);
    }

    @Override
    public Evidence<String> reconcile(Work<String, String> work, CancellationToken token) {
      return response.apply(work.providerKey());
    }
  }

  @Test
  void executorWithReconciler_passes() {
    Reconciled executor =
        new Reconciled(
            work -> work.handOff(tx -> true).thenSend(bank::call),
            key -> bank.effects().contains(key) ? Evidence.applied("ch_1") : Evidence.notApplied());
    assertThatCode(() -> check(executor)).doesNotThrowAnyException();
  }

  @Test
  void reconcilerThatGuesses_isDetected() {
    Reconciled executor =
        new Reconciled(
            work -> work.handOff(tx -> true).thenSend(bank::call), key -> Evidence.notApplied());
    assertThatThrownBy(() -> check(executor))
        .hasMessageContaining(Mistake.REPEATED_EFFECT.symptom())
        .hasMessageContaining("the provider's response was lost");
  }

  @Test
  void sendInsideTheCallback_isDetected() {
    assertMistake(
        Mistake.SENT_IN_CALLBACK,
        "no fault was injected",
        work ->
            work.handOff(tx -> !bank.call(work.providerKey()).isEmpty()).thenSend(key -> "ch_1"));
  }

  @Test
  void sendBeforeTheHandoff_isDetected() {
    assertMistake(
        Mistake.SENT_BEFORE_HANDOFF,
        "no fault was injected",
        work -> {
          String response = bank.call(work.providerKey());
          return work.handOff(tx -> true).thenSend(key -> response);
        });
  }

  @Test
  void sendWithoutHandoff_isDetected() {
    assertMistake(
        Mistake.SENT_WITHOUT_HANDOFF,
        "no fault was injected",
        work -> succeeded(bank.call(work.providerKey())));
  }

  @Test
  @Tag("slow")
  void retryBeforeEffectAfterSend_isDetected() {
    assertMistake(
        Mistake.UNREPORTED_EFFECT,
        "the provider's response was lost (IllegalStateException)",
        work ->
            work.handOff(tx -> true)
                .ifThrown(IllegalStateException.class, e -> retryBeforeEffect("again"))
                .thenSend(bank::call));
  }

  @Test
  void timeoutTreatedAsFailure_isReportedAsDocumented() {
    Executor executor =
        new Executor(
            CONTRACT,
            work ->
                work.handOff(tx -> true)
                    .ifThrown(SocketTimeoutException.class, e -> failedWithoutEffect("timeout"))
                    .thenSend(bank::call));
    assertThatThrownBy(() -> check(executor))
        .satisfies(
            e -> assertThat(Files.readString(TestingPageTest.PAGE)).contains(e.getMessage()));
  }

  @Test
  @Tag("slow")
  void clientTimeoutTreatedAsFailure_isDetected() {
    final class BankTimeout extends RuntimeException {
      private static final long serialVersionUID = 1L;
    }
    bank.mayThrow(BankTimeout::new);
    assertMistake(
        Mistake.UNREPORTED_EFFECT,
        "the provider's response was lost (BankTimeout)",
        work ->
            work.handOff(tx -> true)
                .ifThrown(BankTimeout.class, e -> failedWithoutEffect("timeout"))
                .thenSend(bank::call));
  }

  @Test
  void randomKey_isDetected() {
    assertMistake(
        Mistake.WRONG_KEY,
        "no fault was injected",
        work -> work.handOff(tx -> true).thenSend(key -> bank.call(UUID.randomUUID())));
  }

  @Test
  @Tag("slow")
  void swallowedException_isDetected() {
    assertMistake(
        Mistake.FALSE_SUCCESS,
        "the provider failed before its effect (IllegalStateException)",
        work ->
            work.handOff(tx -> true)
                .thenSend(
                    key -> {
                      try {
                        return bank.call(key);
                      } catch (RuntimeException e) {
                        return "no response";
                      }
                    }));
  }

  @Test
  @Tag("slow")
  void ledgerRowTreatedAsDenial_isDetected() {
    assertMistake(
        Mistake.RETRY_DENIED,
        "another worker took over between commit and send",
        work ->
            work.handOff(
                    tx ->
                        tx.execute(
                                "insert into charge values (?, ?) on conflict do nothing",
                                work.providerKey(),
                                work.id())
                            == 1)
                .thenSend(bank::call));
  }

  @Test
  @Tag("slow")
  void executorWithoutKey_isSafeWithManualResolution() {
    check(
        new Executor(
            contract(ProviderSafety.MANUAL_RESOLUTION),
            work -> work.handOff(tx -> true).thenSend(key -> bank.call())));
  }

  @Test
  @Tag("slow")
  void pendingOutcome_isSafe() {
    assertSafe(
        work ->
            work.handOff(tx -> true)
                .thenSubmit(key -> WorkExit.pending(bank.call(key), Duration.ofDays(14))));
  }

  @Test
  @Tag("slow")
  void changedParametersAndShortKeyLifetime_areDetected() {
    bank.keyLifetime(Duration.ofHours(6));
    Executor executor =
        new Executor(
            CONTRACT,
            work ->
                work.handOff(tx -> true).thenSend(key -> bank.callWith(key, UUID.randomUUID())));
    assertThatThrownBy(() -> check(executor))
        .hasMessageContainingAll(
            Mistake.CHANGED_PARAMETERS.symptom(), Mistake.KEY_EXPIRED.symptom());
  }

  @Test
  void retrySchedule_chargesTwiceOnlyIfTheWindowExceedsTheKeyLifetime() {
    var dunning =
        CONTRACT.retryPolicy(RetryPolicy.schedule(List.of(Duration.ZERO, Duration.ofDays(3))));
    worker.register(new Executor(dunning, work -> work.handOff(tx -> true).thenSend(bank::call)));
    bank.dropResponse();
    bank.dropResponse();
    UUID safe = worker.run(dunning.request("safe", "a card")).providerKey();
    UUID unsafe =
        worker
            .run(dunning.idempotencyWindow(Duration.ofDays(7)).request("unsafe", "a card"))
            .providerKey();
    worker.advance(Duration.ofDays(4));
    assertThat(bank.effects()).containsExactly(safe, unsafe, unsafe);
  }

  private record BrokenCallback(WorkContract<String, String> contract, FakeProvider<String> bank)
      implements WorkExecutor<String, String>, WorkCompletionHandler<String, String> {

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      return work.handOff(tx -> true).thenSend(bank::call);
    }

    @Override
    public void onCompletion(DSLContext tx, Work<String, String> work) {
      throw new IllegalStateException("no such order");
    }
  }

  @Test
  void failingCompletionCallback_isDetected() {
    assertThatThrownBy(() -> check(new BrokenCallback(CONTRACT.notifyOnCompletion(), bank)))
        .hasMessageContaining(Mistake.COMPLETION_FAILED.symptom())
        .hasStackTraceContaining("no such order");
  }

  private abstract static class ClientException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  @Test
  void mappingOfABaseException_requiresMayThrow() {
    Executor executor =
        new Executor(
            CONTRACT,
            work ->
                work.handOff(tx -> true)
                    .ifThrown(ClientException.class, e -> failedWithoutEffect("failed"))
                    .thenSend(bank::call));
    assertThatThrownBy(() -> check(executor))
        .hasMessageContainingAll("ifThrown(ClientException)", "mayThrow");
  }

  @Test
  void secondSend_isDetected() {
    assertMistake(
        Mistake.SENT_TWICE,
        "no fault was injected",
        work -> work.handOff(tx -> true).thenSend(key -> bank.call(key) + bank.call(key)));
  }

  @Test
  @Tag("slow")
  void ignoredToken_isDetected() {
    assertMistake(
        Mistake.IGNORED_TOKEN,
        "the token was canceled between commit and send",
        work ->
            handedOff(work)
                ? succeeded(bank.call(work.providerKey()))
                : retryBeforeEffect("not_handed_off"));
  }

  @Test
  @Tag("slow")
  void stateInAField_isDetected() {
    UUID[] field = new UUID[1];
    assertMistake(
        Mistake.SHARED_STATE,
        "another job ran between commit and send",
        work ->
            work.handOff(
                    tx -> {
                      field[0] = work.providerKey();
                      return true;
                    })
                .thenSend(key -> bank.call(field[0])));
  }

  @Test
  @Tag("slow")
  void providerWithoutDeduplication_isDetected() {
    FakeProvider<String> unkeyed = FakeProvider.unkeyed(() -> "ch_1");
    worker.register(
        new Executor(CONTRACT, work -> work.handOff(tx -> true).thenSend(unkeyed::call)));
    assertThatThrownBy(
            () -> worker.verifyFailureModes(() -> CONTRACT.request("order-1", "a card"), unkeyed))
        .hasMessageContaining(Mistake.REPEATED_EFFECT.symptom());
  }

  @Test
  void requestThatFailsWithoutFaults_isRefused() {
    Executor denied =
        new Executor(CONTRACT, work -> work.handOff(tx -> false).thenSend(bank::call));
    assertThatThrownBy(() -> check(denied)).hasMessageEndingWith("this one is FAILED (denied)");
  }

  @Test
  void executorOfAnotherProvider_isRefused() {
    Executor other = new Executor(CONTRACT, work -> work.handOff(tx -> true).thenSend(key -> ""));
    assertThatThrownBy(() -> check(other)).hasMessageContaining("has not called this FakeProvider");
  }
}
