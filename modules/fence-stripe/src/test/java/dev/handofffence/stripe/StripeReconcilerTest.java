package dev.handofffence.stripe;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static dev.handofffence.WorkState.CANCELED;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.stripe.exception.StripeException;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.SendCheck;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that lookups resolve ambiguous jobs without an operator, and never say more than they know.
 */
class StripeReconcilerTest extends StripeFixture {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void chargeBehindAServerError_isFound(boolean isSearchBehind) {
    stripe.setSearchBehind(isSearchBehind);
    stripe.failNextAfterProcessing();
    pay("pm_card_visa");
    waitHours(1);
    assertJob(CHARGE, SUCCEEDED, YES);
    assertThat(job(CHARGE).reference()).contains("pi_1");
    assertLedger(2, 1);
  }

  @Test
  @Tag("slow")
  void chargeOnALaterPage_isFound() throws StripeException {
    stripe.setSearchBehind(true);
    stripe.dropNextResponse();
    pay("pm_card_visa");
    var internals = (DefaultStripeAccount) account;
    var payments = internals.transport().client().v1().paymentIntents();
    for (int i = 0; i < Request.PAGE_SIZE; i++) {
      SendCheck.exempt(() ->
          payments.create(
              params("pm_card_visa").setCustomer("cus_1").setConfirm(true).build(),
              internals.options().build()));
    }
    queue.cancel(CHARGE, KEY);
    waitHours(1);
    assertThat(job(CHARGE).reference()).contains("pi_1");
    assertJob(CHARGE, SUCCEEDED, YES);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v1/payment_intents/search", "/v1/payment_intents"})
  void oneFailingWayToLookUp_doesNotBlockTheOther(String path) {
    brokenPaths.add(path);
    stripe.failNextAfterProcessing();
    pay("pm_card_visa");
    waitHours(1);
    assertJob(CHARGE, SUCCEEDED, YES);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"/v1/payment_intents/search, not_found", "/v1/payment_intents, ambiguous_outcome"})
  void onlyTheList_showsThatAPaymentIsNotFound(String brokenPath, String code) {
    brokenPaths.add(brokenPath);
    stripe.failNext(500, "api_error", null);
    pay("pm_card_visa");
    queue.cancel(CHARGE, KEY);
    waitHours(3);
    assertJob(CHARGE, SUSPENDED, UNKNOWN);
    assertThat(job(CHARGE).code()).contains(code);
  }

  @Test
  void paymentThatCannotBeRetrieved_isFoundInTheList() {
    brokenPaths.add("/v1/payment_intents/pi_1");
    pay("pm_usBankAccount_success");
    stripe.update("pi_1", "succeeded");
    waitHours(21 * 24 + 1);
    assertJob(CHARGE, SUCCEEDED, YES);
  }

  @Tag("slow")
  @Test
  void refundThatTakesTenBusinessDays_staysPendingAndIsLookedUpDaily() {
    refund(() -> stripe.nextStatus("pending"));
    waitHours(16 * 24);
    assertJob(REFUND, WorkState.PENDING, UNKNOWN);
    assertThat(lookups).filteredOn("/v1/refunds/re_1"::equals).hasSizeBetween(15, 16);
  }

  @Test
  void refundBehindAServerError_isFound() {
    refund(stripe::failNextAfterProcessing);
    waitHours(1);
    assertJob(REFUND, SUCCEEDED, YES);
    assertThat(stripe.refunds()).hasSize(1);
  }

  @Tag("slow")
  @Test
  void cancellationDuringAnOutage_needsADecision(DataSource database) {
    worker.run(CHARGE.request("of-the-same-customer", "pm_card_visa"));
    stripe.setDown(true);
    pay("pm_card_visa");
    queue.cancel(CHARGE, KEY);
    worker.advance(Duration.ofMinutes(25));
    stripe.setDown(false);
    worker.advance(Duration.ofMinutes(15));
    assertJob(CHARGE, SUSPENDED, UNKNOWN);

    waitHours(3);
    ruleOut(CHARGE, database);
    assertJob(CHARGE, CANCELED, NO);
    assertLedger(2, 1);
  }

  @Test
  void refundThatNeverArrived_isSentAgainAfterADecision(DataSource database) {
    refund(() -> stripe.failNext(400, "idempotency_error", null));
    assertJob(REFUND, SUSPENDED, UNKNOWN);
    waitHours(3);
    ruleOut(REFUND, database);
    assertJob(REFUND, SUCCEEDED, YES);
    assertThat(stripe.refunds()).hasSize(1);
  }

  @Tag("slow")
  @Test
  void paymentWithoutACustomer_isNeverRuledOut() {
    worker.register(
        WorkDefinition.of(CHARGE).alwaysAuthorized().sendWith(account.payment(m -> params(m))));
    stripe.setSearchBehind(true);
    stripe.failNextAfterProcessing();
    pay("pm_card_visa");
    waitHours(3);
    assertJob(CHARGE, SUSPENDED, UNKNOWN);

    stripe.setSearchBehind(false);
    waitHours(3);
    assertJob(CHARGE, SUCCEEDED, YES);
  }

  @Test
  void debitBehindAServerError_isPendingAndCannotBeRuledOut(DataSource database) {
    stripe.failNextAfterProcessing();
    pay("pm_usBankAccount_success");
    waitHours(32);
    stripe.forgetKeys();
    assertJob(CHARGE, WorkState.PENDING, UNKNOWN);
    WorkOperator operator = WorkOperator.of(database);
    assertThat(operator.list(WorkFilter.all().needingAttention(), 1)).isEmpty();
    assertThat(
            operator
                .resolve(WorkFilter.byKey(KEY), Evidence.ruledOut(), AuditInfo.reason("none seen"))
                .refused())
        .containsOnlyKeys(Problem.OUTCOME_PENDING);

    stripe.update("pi_1", "succeeded");
    waitHours(24);
    assertJob(CHARGE, SUCCEEDED, YES);
    assertThat(stripe.payments()).hasSize(1);
  }

  @Tag("slow")
  @Test
  void earlierDecline_doesNotHideACharge(DataSource database) {
    stripe.nextStatus("requires_payment_method");
    pay("pm_card_visa");
    stripe.forgetKeys();
    stripe.setSearchBehind(true);
    stripe.failNextAfterProcessing();
    WorkOperator.of(database)
        .retry(WorkFilter.byKey(KEY).includingRejected(), AuditInfo.reason("has funds now"));
    waitHours(2);
    assertJob(CHARGE, SUCCEEDED, YES);
    assertThat(job(CHARGE).reference()).contains("pi_2");
  }

  @ParameterizedTest
  @CsvSource({"succeeded, SUCCEEDED, YES", "requires_payment_method, FAILED, NO"})
  void missingPaymentEvent_isMadeUpFor(String status, WorkState state, Effect effect) {
    pay("pm_usBankAccount_success");
    stripe.update("pi_1", status);
    waitHours(21 * 24 + 1);
    assertJob(CHARGE, state, effect);
    assertThat(stripe.requests()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"succeeded, SUCCEEDED, YES", "failed, FAILED, NO"})
  void missingRefundEvent_isMadeUpFor(String status, WorkState state, Effect effect) {
    refund(() -> stripe.nextStatus("pending"));
    stripe.update("re_1", status);
    waitHours(21 * 24 + 1);
    assertJob(REFUND, state, effect);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void declineBehindAServerError_failsTheJobAfterTheDelay(boolean hasWebhook) {
    stripe.failNextAfterProcessing();
    pay("pm_card_chargeDeclined");
    if (hasWebhook) {
      deliver(stripe.decline("pi_1", "generic_decline"));
    }
    worker.advance(Duration.ofMinutes(45));
    assertJob(CHARGE, SUSPENDED, UNKNOWN);

    stripe.forgetKeys();
    waitHours(3);
    assertThat(stripe.payments()).hasSize(1);
    assertJob(CHARGE, WorkState.FAILED, NO);
    assertThat(job(CHARGE).code()).contains("generic_decline");
    assertThat(job(CHARGE).reference()).contains("pi_1");
  }

  @Tag("slow")
  @Test
  void declineThatOnlyTheSearchShows_rulesNothingOut() {
    brokenPaths.add("/v1/payment_intents");
    stripe.failNextAfterProcessing();
    pay("pm_card_chargeDeclined");
    waitHours(3);
    assertJob(CHARGE, SUSPENDED, UNKNOWN);
  }

  @Test
  void secondChargeOfAJob_isAConflict(DataSource database) {
    stripe.dropNextResponse();
    pay("pm_card_visa");
    stripe.forgetKeys();
    stripe.failNextAfterProcessing();
    waitHours(2);
    assertThat(WorkOperator.of(database).conflicts())
        .extracting(WorkConflict::kind)
        .containsExactly(WorkConflict.Kind.DUPLICATE_EFFECT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void customerWhoMustAuthenticate_isAskedWithoutAnEvent(boolean isAnswerLost) {
    if (isAnswerLost) {
      stripe.failNextAfterProcessing();
    }
    pay("pm_card_authenticationRequired");
    waitHours(isAnswerLost ? 1 : 25);
    assertThat(actions)
        .extracting("scope", "contract", "paymentIntent")
        .containsOnly(tuple("default", "charge", "pi_1"));
  }

  @Tag("slow")
  @Test
  void debitThatWasReturnedWithoutAnEvent_failsWithTheBanksCode(DataSource database) {
    pay("pm_usBankAccount_success");
    stripe.update("pi_1", "succeeded");
    stripe.dispute("pi_1", "insufficient_funds");
    waitHours(25);
    assertJob(CHARGE, WorkState.FAILED, NO);
    assertThat(job(CHARGE).code()).contains("insufficient_funds");
    assertThat(WorkOperator.of(database).conflicts()).isEmpty();
  }
}
