package dev.handofffence.evidence;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads jobs that no worker has reviewed yet, and compares the answers with those of commands. */
@Tag("slow")
class ReadersAgreeTest {
  @AutoClose private final Shop shop = new Shop();

  @Test
  void jobThatCannotHaveRunBeforeAFailover_hasNoEffectForReadersAndCommands() {
    shop.enqueue(ORDER, request -> request.delay(Duration.ofDays(30)).orderingKey("account"));
    failOver();
    assertEveryReaderSays(UNKNOWN); // a lost command may have brought it forward
    shop.acknowledgeFailover();
    String rows = shop.store.snapshotOf(shop.work(ORDER).workId());

    assertEveryReaderSays(NO);
    assertThat(shop.store.operator().tools().listInOrder(Store.SCOPE, "account", 1))
        .extracting(WorkView::effect)
        .containsExactly(NO);
    assertThat(shop.status(ORDER, "effect")).as("SQL cannot know yet").isEqualTo("UNKNOWN");
    assertThat(shop.store.snapshotOf(shop.work(ORDER).workId())).isEqualTo(rows);

    assertThat(shop.resolve(shop.byId(ORDER), Evidence.ruledOut()).refused()).isNotEmpty();
    assertThat(shop.cancelAsOperator(WorkFilter.all().effect(UNKNOWN)).changed()).isZero();
    assertThat(shop.cancel(ORDER).effect()).isEqualTo(NO);
  }

  @Test
  void idempotencyWindowAfterAFailover_isTheOneThatTheWorkerApplies() {
    shop.enqueue(ORDER, request -> request.delay(Duration.ofDays(3)), Reply.TIME_OUT);
    shop.advance(Duration.ofDays(3));
    failOver();

    assertEveryReaderSays(UNKNOWN);
    Instant shown = shop.view(ORDER).repeatUntil().orElseThrow();
    shop.run();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.view(ORDER).repeatUntil()).contains(shown);
  }

  @Test
  void evidenceThatWaitsForItsJob_isReadWithTheJob() throws SQLException {
    UUID providerKey = shop.futureProviderKey(ORDER);
    shop.webhook(shop.bank.create(ORDER, providerKey, Bank.Status.PAID));
    shop.enqueue(ORDER);

    Effect read = shop.effect(ORDER);

    assertThat(read).isNotEqualTo(NO);
    assertEveryReaderSays(read);
    assertThat(shop.work(ORDER).reference()).contains(shop.bank.first(ORDER).reference);
    assertThat(shop.details(ORDER).reference()).contains(shop.bank.first(ORDER).reference);
    assertThat(shop.status(ORDER, "effect")).isEqualTo("UNKNOWN");
    assertThat(shop.cancel(ORDER).effect()).isEqualTo(read);
  }

  @Test
  void restoreThatNobodyHasRecorded_keepsReadersFromSayingNo() {
    shop.enqueue(ORDER);
    shop.disconnectStandby();
    shop.run();
    shop.restore();
    shop.store.database.execute("UPDATE durable.server SET timeline = 0");

    assertEveryReaderSays(UNKNOWN);
    assertThat(shop.store.operator().failovers().list()).isEmpty();
    assertThat(shop.cancel(ORDER).effect()).isEqualTo(UNKNOWN);
  }

  @Test
  void failedJobAfterAFailover_isUnknownForReadersAndCanBeResolved() {
    shop.fail(ORDER);
    failOver();

    assertEveryReaderSays(UNKNOWN);
    assertThat(shop.resolve(shop.byId(ORDER), Evidence.ruledOut()).changed()).isOne();
    assertEveryReaderSays(NO);
  }

  @Test
  void detailsOfAnOldSnapshot_showTheCurrentJob() {
    shop.enqueue(ORDER);
    WorkView before = shop.view(ORDER);
    shop.run();

    WorkView after = shop.store.operator().tools().details(before).work();

    assertThat(before.effect()).isEqualTo(NO);
    assertThat(after.effect()).isEqualTo(Effect.YES);
    assertThat(after).isEqualTo(shop.view(ORDER));
  }

  private void failOver() {
    shop.disconnectStandby();
    shop.failOver();
  }

  private void assertEveryReaderSays(Effect effect) {
    WorkState state = shop.state(ORDER);
    assertThat(shop.effect(ORDER)).as("find").isEqualTo(effect);
    assertThat(shop.details(ORDER).work().effect()).as("details").isEqualTo(effect);
    assertThat(shop.view(ORDER).effect()).as("list").isEqualTo(effect);
    assertThat(shop.view(ORDER).isAmbiguous()).isEqualTo(effect == UNKNOWN && !state.isTerminal());
    for (Effect wanted : Effect.values()) {
      assertThat(shop.list(WorkFilter.all().effect(wanted)))
          .as("jobs with the effect %s", wanted)
          .hasSize(wanted == effect ? 1 : 0);
    }
  }
}
