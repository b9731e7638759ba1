package dev.handofffence.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.batch.Bank.Transfer;
import dev.handofffence.fixture.Background;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what keeps a job out of a file, and until when. */
class BatchGuardTest extends BatchFixture {

  private static final FlowTarget CONTRACT = FlowTarget.ofContract("payout");

  /** When something changes. */
  enum Moment {
    WAITING,
    HANDED_OFF,
    FILE_BUILT
  }

  private void at(Moment moment, Consumer<String> change) {
    switch (moment) {
      case WAITING -> change.accept("3");
      case HANDED_OFF -> payouts.atAuthorization(15, change);
      case FILE_BUILT -> whileTheFileIsBuilt(() -> change.accept("3"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void canceledJob_isNotPaid(Moment moment) {
    enqueue(20);
    List<String> canceled = new CopyOnWriteArrayList<>();
    at(moment, ((Consumer<String>) canceled::add).andThen(this::cancel));

    settle();

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 19L, "CANCELED/NO", 1L));
    assertThat(bank.files).containsExactly(19);
    assertThat(bank.lookups).hasValue(0);
    assertThat(payouts.find(bank.paid().get(0)).attempt()).isOne();
    if (moment != Moment.WAITING) {
      assertThat(historyOf(canceled.get(0))).contains(Problem.CANCELLATION_REQUESTED.code());
    }
    assertThat(historyOf(bank.paid().get(0)).contains(Problem.BATCH_STOPPED.code()))
        .as("the others were requeued")
        .isEqualTo(moment == Moment.FILE_BUILT);
  }

  @Test
  void cancellationDuringTheUpload_comesTooLate() {
    enqueue(20);
    bank.duringUpload = () -> Background.run(() -> cancel("3")).join();

    settle();

    assertAllPaid(20);
  }

  @Test
  void revocationBeforeTheHandoff_deniesOneMember() {
    enqueue(20);
    block("3");

    settle();

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 19L, "FAILED/NO", 1L));
    assertThat(payouts.find("3").code()).contains("denied");
    assertThat(bank.files).containsExactly(19);
  }

  @Test
  void revocationAfterTheHandoff_comesTooLate() {
    enqueue(20);
    payouts.atAuthorization(15, this::block);

    settle();

    assertAllPaid(20);
  }

  private void block(String seller) {
    store.database.execute("UPDATE public.seller SET blocked = true WHERE id = " + seller);
  }

  @Test
  void budget_holdsAcrossMembers() {
    enqueue(20);
    store.database.execute("UPDATE public.seller SET budget = 12 WHERE id = 1000");
    payouts.duringAuthorization =
        (tx, job) -> {
          if (tx.execute("UPDATE public.seller SET budget = budget - 1 WHERE budget > 0") == 0) {
            tx.execute("UPDATE public.seller SET blocked = true WHERE id = ?", job.payload());
          }
        };

    settle();

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 12L, "FAILED/NO", 8L));
  }

  @ParameterizedTest
  @EnumSource
  void pause_sendsNothingUntilItEnds(Moment moment) {
    enqueue(20);
    at(moment, key -> store.operator().flow().pause(CONTRACT, AUDIT));

    run(100);
    assertThat(payouts.audit()).isEqualTo(Map.of("READY/NO", 20L));
    store.operator().flow().resume(CONTRACT, AUDIT);
    run(100);

    assertAllPaid(20);
    assertThat(bank.files).containsExactly(20);
    assertThat(payouts.find("3").attempt()).isOne();
  }

  @Test
  void pauseOfAnotherScope_stopsNothing() {
    enqueue(20);
    payouts.enqueue(queue.scope("other"), 21, 21, each -> each.delay(Duration.ofDays(1)));
    payouts.atAuthorization(
        15, key -> store.operator().flow().pause(FlowTarget.ofScope("other"), AUDIT));

    run(20);

    assertThat(bank.files).containsExactly(20);
  }

  @ParameterizedTest
  @EnumSource(names = {"HANDED_OFF", "FILE_BUILT"})
  void copyThatNobodyHasNoticed_sendsNothing(Moment moment) {
    enqueue(20);
    at(moment, key -> store.database.execute("UPDATE durable.server SET table_oid = 1"));

    run(20);

    assertThat(bank.books).isEmpty();
    assertThat(historyOf("7")).contains(Problem.BATCH_STOPPED.code());
  }

  /** What the store can say about one job after its handoff. */
  enum Change {
    EXPIRED_LEASE("UPDATE durable.dispatch SET lease_expires_at = now()", Problem.LEASE_EXPIRED),
    PASSED_DEADLINE("UPDATE durable.dispatch SET deadline_at = now()", Problem.DEADLINE_PASSED),
    LOST_HANDOFF("DELETE FROM durable.handoff", Problem.HANDOFF_NOT_COMMITTED);

    final String sql;
    final Problem problem;

    Change(String sql, Problem problem) {
      this.sql = sql;
      this.problem = problem;
    }
  }

  @ParameterizedTest
  @EnumSource
  void memberThatTheStoreRefuses_leavesTheBatch(Change change) {
    enqueue(20);
    List<String> changed = new CopyOnWriteArrayList<>();
    payouts.atAuthorization(
        15,
        key -> {
          UUID job = payouts.find(key).workId();
          store.database.executeWithoutTriggers(change.sql + " WHERE work_id = '" + job + "'");
          changed.add(key);
        });

    run(20);

    assertThat(payouts.audit()).containsEntry(PAID, 19L);
    assertThat(bank.paid()).doesNotContainAnyElementsOf(changed);
    assertThat(historyOf(changed.get(0))).contains(change.problem.code());
  }

  @Test
  void rotatedEpoch_refusesTheFile() {
    enqueue(20);
    whileTheFileIsBuilt(store::rotateEpoch);

    assertThat(worker(payouts.definition()).runOnce(20, Duration.ofMinutes(5)).stoppedBy())
        .contains(Problem.EPOCH_MISMATCH);

    assertThat(bank.books).isEmpty();
  }

  @Test
  void ruledOutMember_isLookedUpBeforeItJoins() {
    enqueue(3);
    bank.duringUpload =
        () -> {
          throw new IOException("reset");
        };
    run(3);
    bank.duringUpload = () -> {};
    for (String key : List.of("1", "2", "3")) {
      store.operator().resolve(WorkFilter.byKey(key), Evidence.ruledOut(), AUDIT);
    }
    bank.book(new Transfer(payouts.find("2").providerKey(), "2", "IBAN2"));

    settle();

    assertAllPaid(3);
    assertThat(bank.files).containsExactly(2);
    assertThat(historyOf("2")).contains("found_before_resend");
  }

  @Test
  void changedAccount_isNotUsedForEarlierPermits() {
    enqueue(20);
    List<String> accounts = new CopyOnWriteArrayList<>(List.of("old"));
    payouts.atAuthorization(20, key -> accounts.set(0, "new"));

    worker(payouts.definition().account(scope -> accounts.stream().findFirst()))
        .runOnce(20, Duration.ofMinutes(5));

    assertThat(payouts.audit()).isEqualTo(Map.of("READY/NO", 20L));
    assertThat(historyOf("3")).contains("account_changed_since_claim");
  }
}
