package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.CANCELED;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a manual job that may repeat a lost one waits until an operator releases it. */
class ReleaseTest {
  private static final AuditInfo AUDIT = AuditInfo.reason("not in the bank's records");

  @AutoClose private final Shop shop = new Shop();

  @BeforeEach
  void deploy() {
    shop.deploy(MANUAL_RESOLUTION);
  }

  @Test
  void runbook_chargesEachOrderOnce() {
    shop.disconnectStandby();
    shop.attempt("lost");
    shop.failOver();
    shop.attempt("lost");
    shop.acknowledgeFailover();
    shop.attempt("new");
    assertThat(shop.bank.charges("lost")).isOne();
    assertThat(shop.state("new")).isEqualTo(SUSPENDED);

    shop.resolve(shop.byId("lost"), Shop.evidence(shop.bank.first("lost")));
    Preview preview =
        shop.store.operator().dryRun().failovers().release(Shop.byContract(), AUDIT).preview();
    shop.attempt("after-preview");
    assertThat(preview.consequences()).isEqualTo(Map.of(Consequence.SENT_TWICE_IF_LOST, 1L));
    assertThat(shop.bank.requests("new")).isZero();
    assertThat(release(WorkFilter.exactly(preview.jobs())).changed()).isOne();
    shop.advance(Duration.ofHours(1));
    shop.attempt("after-period");

    for (String order : List.of("lost", "new", "after-period")) {
      assertThat(shop.state(order)).isEqualTo(SUCCEEDED);
      assertThat(shop.bank.charges(order)).isOne();
    }
    assertThat(shop.state("after-preview")).isEqualTo(SUSPENDED);
  }

  @Test
  void release_keepsCancellationsAndStartTimes() {
    shop.attempt("retrying", Reply.UNAVAILABLE);
    shop.enqueue("queued");
    failOver();
    shop.enqueue("delayed", request -> request.delay(Duration.ofDays(1)));
    shop.attempt("canceled");
    shop.cancel("canceled");

    Preview preview =
        shop.store.operator().dryRun().failovers().release(Shop.byContract(), AUDIT).preview();
    assertThat(preview.sent()).isEqualTo(3);
    assertThat(release(Shop.byContract()).changed()).isEqualTo(4);
    shop.runLater();

    assertThat(List.of("retrying", "queued", "delayed", "canceled"))
        .map(shop::state)
        .containsExactly(SUCCEEDED, SUCCEEDED, READY, CANCELED);
  }

  @Test
  void jobWithARequestOfItsOwn_isNeverReleased() {
    shop.attempt("unanswered", Reply.PAY_THEN_TIME_OUT);
    shop.attempt("resolved", Reply.TIME_OUT);
    shop.resolve(shop.byId("resolved"), Evidence.ruledOut());
    shop.attempt("pending", Reply.ACCEPT);
    failOver();
    shop.attempt("released", Reply.PAY_THEN_TIME_OUT);
    assertThat(release(Shop.byContract()).changed()).isOne();
    shop.run();

    assertThat(release(Shop.byContract()).refused())
        .isEqualTo(Map.of(Problem.EVIDENCE_REQUIRED, 3L, Problem.OUTCOME_PENDING, 1L));
    assertThat(release(shop.byId("unanswered")).changed()).isZero();
  }

  @Test
  void jobWhoseLostAttemptHasReportedATimeout_isNotReleased() {
    shop.disconnectStandby();
    shop.enqueue(ORDER);
    Consumer<Reply> resume = shop.freezeInSend(ORDER);
    shop.failOver();
    resume.accept(Reply.PAY_THEN_TIME_OUT);
    shop.attempt(ORDER);

    assertThat(release(Shop.byContract()).refused()).containsOnlyKeys(Problem.EVIDENCE_REQUIRED);
  }

  @Test
  void jobOfAnotherSafety_isReleasedToo_ifNoReconcilerWillDecideIt() {
    shop.deploy(RECONCILE_BEFORE_RETRY); // runOnce declares no reconciler
    failOver();
    shop.attempt(ORDER);

    assertThat(release(Shop.byContract()).changed()).isOne();
  }

  @Test
  void failoverThatLostNothing_needsNoRelease() {
    failOver();
    shop.attempt("before");

    shop.confirmNoDataLoss();
    shop.attempt("after");

    assertThat(List.of("before", "after")).map(shop::state).containsOnly(SUCCEEDED);
  }

  private void failOver() {
    shop.disconnectStandby();
    shop.failOver();
  }

  private CommandResult release(WorkFilter filter) {
    shop.advance(Duration.ofSeconds(1));
    return shop.store.operator().failovers().release(filter, AUDIT);
  }
}
