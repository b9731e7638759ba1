package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the jobs that get no loss in their review after a failover, because they are not due. */
class SparedJobsTest {
  private static final AuditInfo AUDIT = AuditInfo.reason("recovering");
  private static final Duration DELAY = Duration.ofDays(3);

  @AutoClose private final Shop shop = new Shop();
  private final WorkOperator operator = shop.store.operator();

  @BeforeEach
  void deploy() {
    shop.deploy(MANUAL_RESOLUTION);
  }

  @Test
  void readers_sayUnknownUntilTheAcknowledgment() {
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.disconnectStandby();
    shop.failOver();
    assertShown("later", Effect.UNKNOWN);

    shop.run();
    assertShown("later", Effect.UNKNOWN);
    assertThat(shop.state("later")).isEqualTo(READY);
    assertThat(shop.view("later").needsAttention()).isFalse();

    shop.acknowledgeFailover();
    assertShown("later", Effect.NO);
  }

  @Test
  void release_neitherChangesNorRefusesThem() {
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.disconnectStandby();
    shop.failOver();
    shop.run();

    FailoverView failover = operator.failovers().list().get(0);
    Settlement period =
        Settlement.of(Shop.CONTRACT, Instant.EPOCH, failover.detectedAt().plusSeconds(1));
    SettlementAdmin settlements = operator.settlements();
    CommandResult result =
        settlements.release(settlements.applyReport(period, Stream.empty(), AUDIT), AUDIT);

    assertThat(result.changed()).isZero();
    assertThat(result.refused()).isEmpty();
  }

  @Test
  void jobThatIsUnblockedWhenItIsDue_isHeld() {
    shop.enqueue("first", request -> request.orderingKey("account"), Reply.ACCEPT);
    shop.enqueue("second", request -> request.orderingKey("account").delay(DELAY));
    shop.run();
    shop.disconnectStandby();
    shop.failOver();
    shop.run();

    shop.advance(DELAY);
    shop.webhook(shop.bank.first("first").pay());
    shop.settle();

    assertThat(shop.state("first")).isEqualTo(SUCCEEDED);
    assertThat(shop.state("second")).isEqualTo(SUSPENDED);
    assertThat(shop.bank.requests("second")).isZero();
  }

  @Test
  void jobThatBecomesDue_getsNoLossForAnAcknowledgedFailover() {
    shop.deploy(PROVIDER_KEYED);
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.advance(Duration.ofMinutes(1));
    shop.attempt("before-the-first");
    shop.enqueue("of-the-loss-interval", request -> request.delay(DELAY));
    shop.disconnectStandby();
    shop.failOver();
    shop.run();
    shop.acknowledgeFailover();
    shop.advance(DELAY.minusHours(1));
    shop.attempt("before-the-second");
    shop.disconnectStandby();
    shop.failOver();
    shop.run();

    shop.advance(Duration.ofHours(1));
    shop.settle();

    // The key of a loss of the first failover would have expired.
    assertThat(shop.state("later")).isEqualTo(SUCCEEDED);
    assertThat(shop.state("of-the-loss-interval")).isEqualTo(SUCCEEDED);
  }

  @Test
  void jobOfAnEarlierReplayPeriod_getsNoSecondLossForThatFailover() {
    shop.deploy(PROVIDER_KEYED);
    shop.attempt("before-the-first");
    shop.disconnectStandby();
    shop.failOver();
    shop.run();
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.run();
    shop.advance(Duration.ofMinutes(10));
    operator.resolve(WorkFilter.byKey("later"), Evidence.ruledOut(), AUDIT);
    shop.acknowledgeFailover();
    shop.advance(DELAY.minusHours(1));
    shop.attempt("before-the-second");
    shop.disconnectStandby();
    shop.failOver();
    shop.run();
    assertThat(shop.state("later")).isEqualTo(READY);

    shop.advance(Duration.ofHours(1));
    shop.settle();

    assertThat(shop.state("later")).isEqualTo(SUCCEEDED);
  }

  @Test
  void jobThatIsAboutToStart_isHeld() {
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.disconnectStandby();
    shop.failOver();
    shop.run();

    promoteEarly();
    shop.run();

    assertThat(shop.state("later")).isEqualTo(SUSPENDED);
  }

  @Test
  void jobThatWasAboutToStartAtTheAcknowledgment_isSent() {
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.disconnectStandby();
    shop.failOver();
    shop.run();

    promoteEarly();
    shop.acknowledgeFailover();
    shop.advance(DELAY);
    shop.settle();

    assertThat(shop.state("later")).isEqualTo(SUCCEEDED);
  }

  /** Does what a worker does a few seconds before a job is due. */
  private void promoteEarly() {
    shop.store.database.execute("UPDATE durable.dispatch SET horizon = due_at");
  }

  /** The review of a job in a disabled scope cancels it, unless it has a loss. */
  @Test
  void reviewThatPrecedesTheDisablingOfItsJob_holdsIt() {
    shop.enqueue("later", request -> request.delay(DELAY));
    shop.disconnectStandby();
    shop.failOver();
    shop.store.database.execute(
        "UPDATE durable.scope SET disabled_at = now(), disabled_by = 'owner', disable_reason = 'closed'");

    shop.run();

    assertThat(shop.state("later")).isEqualTo(SUSPENDED);
    assertShown("later", Effect.UNKNOWN);
  }

  private void assertShown(String order, Effect effect) {
    assertThat(shop.effect(order)).isEqualTo(effect);
    assertThat(shop.status(order, "effect")).isEqualTo(effect.name());
    assertThat(shop.view(order).effect()).isEqualTo(effect);
    assertThat(shop.view(order).isAmbiguous()).isEqualTo(effect == Effect.UNKNOWN);
    assertThat(shop.list(WorkFilter.all().effect(effect))).hasSize(1);
  }
}
