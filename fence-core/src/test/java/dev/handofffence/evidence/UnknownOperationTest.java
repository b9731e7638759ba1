package dev.handofffence.evidence;

import static dev.handofffence.evidence.Shop.ORDER;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static dev.handofffence.operator.WorkConflict.Kind.REJECTED_EFFECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests evidence about operations that no attempt has named: returns, wrong IDs and floods. */
class UnknownOperationTest {

  @AutoClose private final Shop shop = new Shop();

  @ParameterizedTest
  @ValueSource(strings = {"webhook", "report"})
  void returnUnderItsOwnId_isAConflict_untilTheJobIsCorrected(String source) {
    shop.attempt(ORDER);

    switch (source) {
      case "webhook" ->
          assertThat(report(key(), "RET1", Outcome.reversed("AC04")))
              .isEqualTo(OutcomeStatus.CONFLICT);
      default ->
          assertThat(
                  shop.reconcileLine(SettlementLine.reversed("AC04", "RET1").providerKey(key()))
                      .contradicted())
              .hasSize(1);
    }

    assertThat(shop.conflicts(ORDER)).containsExactly(REJECTED_EFFECT);
    assertThat(shop.store.operator().conflicts().get(0).reference()).contains("RET1");
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.correct(shop.byId(ORDER), Outcome.reversed("AC04", "RET1")).refused())
        .containsOnlyKeys(Problem.REFERENCE_NOT_PAID);

    shop.correct(shop.byId(ORDER), Outcome.reversed("AC04", shop.bank.first(ORDER).reference));
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void returnThatOvertakesItsPayment_isAConflict() {
    shop.attempt(ORDER, Reply.ACCEPT);
    report(key(), "RET1", Outcome.reversed("AC04"));

    shop.webhook(shop.bank.first(ORDER).pay());

    assertThat(shop.conflicts(ORDER)).containsExactly(REJECTED_EFFECT);
  }

  @Test
  void returnThatALookupFindsBesideThePayment_isAConflict() {
    shop.deploy(ProviderSafety.RECONCILE_BEFORE_RETRY);
    shop.reconciles = true;
    shop.reconciler =
        (job, cancellation) ->
            Evidence.allOf(
                List.of(Outcome.applied("ok", "T1"), Outcome.<String>reversed("AC04", "RET1")));
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);

    shop.settle();

    assertThat(shop.conflicts(ORDER)).containsExactly(REJECTED_EFFECT);
  }

  @Test
  void returnBeforeTheAttemptThatPaid_isNoConflict() {
    shop.attempt(ORDER, Reply.TIME_OUT);
    report(key(), "A", Outcome.reversed("failed"));
    shop.retry(shop.byId(ORDER).includingRejected());

    shop.settle();

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void referenceThatOnlyAReportSupplied_canBeReplaced(boolean hasAttemptSucceeded) {
    shop.deploy(ProviderSafety.MANUAL_RESOLUTION);
    shop.namesSuccesses = false;
    shop.attempt(ORDER, hasAttemptSucceeded ? new Reply[0] : new Reply[] {Reply.PAY_THEN_TIME_OUT});
    shop.reconcile(false, SettlementLine.applied("wrong").providerKey(key()));
    shop.run();

    assertThat(shop.correct(shop.byId(ORDER), Outcome.applied(null, "right")).changed()).isOne();

    shop.run();
    assertThat(shop.work(ORDER).reference()).contains("right");
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.callbacks(ORDER)).hasSize(1);
    SettlementResult corrected =
        shop.reconcile(false, SettlementLine.applied("right").providerKey(key()));
    assertThat(corrected.agrees()).as("%s", corrected).isTrue();
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void referenceThatTheProviderNamed_isNotReplaced() {
    shop.attempt(ORDER);

    assertThat(shop.correct(shop.byId(ORDER), Outcome.applied(null, "other")).refused())
        .containsOnlyKeys(Problem.TRANSITION_REJECTED);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void declines_areLimited_butKeepOutNoPayment(boolean hasJob) throws SQLException {
    if (hasJob) {
      shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    }
    UUID key = hasJob ? key() : shop.futureProviderKey(ORDER);
    IntStream.range(0, 100).forEach(n -> report(key, "d" + n, Outcome.rejected("no")));

    assertThatThrownBy(() -> report(key, "d100", Outcome.rejected("no")))
        .hasMessageContainingAll("DUR100", "at most 100 operations");
    report(key, "d0", Outcome.rejected("no"));
    report(key, "paid", Outcome.applied("ok"));

    if (!hasJob) {
      shop.attempt(ORDER);
    }
    assertThat(shop.work(ORDER).reference()).contains("paid");
  }

  @Test
  void lookup_addsALimitedNumberOfOperations() {
    shop.deploy(ProviderSafety.RECONCILE_BEFORE_RETRY);
    shop.reconciles = true;
    shop.reconciler =
        (job, cancellation) ->
            Evidence.allOf(
                IntStream.range(0, 500).mapToObj(n -> Outcome.applied("ok", "p" + n)).toList());
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);

    shop.settle();

    assertThat(shop.store.database.queryValue("SELECT count(*) FROM durable.outcome"))
        .isEqualTo("100");
    assertThat(shop.conflicts(ORDER)).containsExactly(DUPLICATE_EFFECT);
  }

  private UUID key() {
    return shop.work(ORDER).providerKey();
  }

  private OutcomeStatus report(UUID key, String reference, Outcome<String> outcome) {
    return shop.store
        .queue()
        .scope(Store.SCOPE)
        .reportOutcome(Shop.contract(ProviderSafety.PROVIDER_KEYED), key, reference, outcome);
  }
}
