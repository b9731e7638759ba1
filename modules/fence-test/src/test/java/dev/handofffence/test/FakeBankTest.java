package dev.handofffence.test;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.TransferStatus;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pays through each kind of {@link FakeBank}, and compares the jobs with its books. */
@FenceTest
class FakeBankTest {

  private static final Amount TEN = Amount.ofMinorUnits(1000, "EUR");

  private static final WorkContract<String, Void> PAYOUT =
      WorkContract.of("payout", String.class, Void.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .sendTimeLimit(Duration.ofMinutes(5))
          .amount(_ -> TEN);

  /** Whether the payments are read from an itemized statement, because no status lists them. */
  private boolean hasStatement;

  private static WorkDefinition<String, Void> payingAt(FakeBank bank, LookupDelay delay) {
    return WorkDefinition.of(PAYOUT)
        .alwaysAuthorized()
        .sendBatch(
            100,
            Duration.ZERO,
            (fileId, jobs) -> {
              bank.upload(fileId, jobs.stream().collect(toMap(Work::providerKey, _ -> TEN)));
              return _ -> Outcome.accepted(Duration.ofDays(5));
            })
        .reconcile(delay, (job, _) -> bank.find(job.providerKey()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void declinesAndReturns_needNobody(boolean listsAll, TestWorker worker, WorkQueue queue) {
    FakeBank bank = listsAll ? FakeBank.listingAll() : FakeBank.listingOnlyFailures();
    hasStatement = !listsAll;
    List<UUID> keys = enqueue(4, queue, worker.register(payingAt(bank, LookupDelay.unbounded())));
    bank.decline(keys.get(0), "AC04");
    bank.decline(keys.get(1), "AM04");
    worker.runDue();
    assertThat(bank.statuses()).isEmpty();

    assertThat(afterDays(1, bank, worker, queue))
        .containsExactly(Effect.NO, Effect.UNKNOWN, Effect.YES, Effect.YES);

    bank.returnPayments(keys.get(2), "AC04");
    assertThat(afterDays(5, bank, worker, queue))
        .containsExactly(Effect.NO, Effect.NO, Effect.NO, Effect.YES);
    assertThat(bank.payments()).containsExactly(keys.get(3));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void copyThatIsRefusedFirst_neverGivesNo(boolean listsAll, TestWorker worker, WorkQueue queue) {
    FakeBank bank = listsAll ? FakeBank.listingAll() : FakeBank.listingOnlyFailures();
    hasStatement = !listsAll;
    List<UUID> keys = enqueue(2, queue, worker.register(payingAt(bank, LookupDelay.unbounded())));
    bank.refuseACopyFirst("AM05");
    worker.runDue();

    assertThat(afterDays(1, bank, worker, queue)).containsOnly(Effect.UNKNOWN);
    assertThat(bank.statuses()).hasSize(2);
    assertThat(afterDays(1, bank, worker, queue)).containsOnly(Effect.YES);
    assertThat(bank.payments()).containsExactlyInAnyOrderElementsOf(keys);
  }

  /** The guide's declarations for a bank that books one sum, and never names a payment. */
  @Test
  void withoutAReconciler_aRefusedCopyNeverGivesNo(TestWorker worker, WorkQueue queue) {
    FakeBank bank = FakeBank.listingOnlyFailures();
    var manual =
        WorkContract.of("manual", String.class, Void.class, ProviderSafety.MANUAL_RESOLUTION);
    worker.register(
        WorkDefinition.of(manual)
            .alwaysAuthorized()
            .sendBatch(
                100,
                Duration.ZERO,
                (fileId, jobs) -> {
                  bank.upload(fileId, jobs.stream().collect(toMap(Work::providerKey, _ -> TEN)));
                  return _ -> Outcome.accepted(Duration.ofDays(5));
                }));
    bank.refuseACopyFirst("AM05");
    worker.run(manual.request("0", ""));

    for (int i = 0; i < 3; i++) {
      worker.advance(Duration.ofDays(3));
      assertThat(queue.reportStatuses(manual, Set.of("AC04"), bank.statuses())).isEmpty();
    }

    assertThat(worker.enqueued(manual)).extracting(Work::effect).containsExactly(Effect.UNKNOWN);
    assertThat(bank.payments()).hasSize(1);
  }

  @Test
  void lostRequestAndLostResponse_differOnlyInTheBooks(TestWorker worker, WorkQueue queue) {
    FakeBank bank = FakeBank.listingAll();
    worker.register(payingAt(bank, LookupDelay.unbounded()));
    bank.dropRequest();
    bank.dropResponse();
    worker.run(PAYOUT.request("0", ""));
    worker.run(PAYOUT.request("1", ""));

    assertThat(afterDays(2, bank, worker, queue)).containsExactly(Effect.UNKNOWN, Effect.YES);
  }

  @Tag("slow")
  @Test
  void reconcilerThatSeesOnlyTheNextDaysReport_passesTheVerification(TestWorker worker) {
    FakeBank bank = FakeBank.listingAll();
    worker.register(payingAt(bank, LookupDelay.atMost(Duration.ofDays(4))));

    worker.verifyFailureModes(() -> PAYOUT.request("payout", ""), bank);

    assertThat(bank.payments()).isNotEmpty().doesNotHaveDuplicates();
  }

  private static List<UUID> enqueue(int count, WorkQueue queue, TestWorker worker) {
    for (int i = 0; i < count; i++) {
      queue.enqueueAndCommit(PAYOUT.request("" + i, ""));
    }
    return worker.enqueued(PAYOUT).stream().map(Work::providerKey).toList();
  }

  private List<Effect> afterDays(int days, FakeBank bank, TestWorker worker, WorkQueue queue) {
    for (int day = 0; day < days; day++) {
      worker.advance(Duration.ofHours(25));
      List<TransferStatus> statuses = new ArrayList<>(bank.statuses());
      if (hasStatement) {
        bank.payments()
            .forEach(key ->
                statuses.add(
                    TransferStatus.of(key.toString(), Outcome.applied(null, "entry_" + key))));
      }
      assertThat(queue.reportStatuses(PAYOUT, Set.of("AC04"), statuses)).isEmpty();
    }
    return worker.enqueued(PAYOUT).stream().map(Work::effect).toList();
  }
}
