package dev.handofffence.stripe;

import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static dev.handofffence.WorkState.PENDING;
import static dev.handofffence.WorkState.SUCCEEDED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which events finish a job, and that no other event does. */
class StripeWebhookTest extends StripeFixture {

  private static final String DEBIT = "pm_usBankAccount_success";

  @ParameterizedTest
  @CsvSource({
    "succeeded, SUCCEEDED, YES",
    "requires_payment_method, FAILED, NO",
    "canceled, FAILED, NO"
  })
  void paymentEvent_finishesTheJobOnce(String status, WorkState state, Effect effect) {
    pay(DEBIT);
    FakeStripe.Event event = stripe.update("pi_1", status);
    assertThat(deliver(event)).isEqualTo("COMPLETED");
    assertThat(deliver(event)).isEqualTo("DUPLICATE");
    assertJob(CHARGE, state, effect);
  }

  @ParameterizedTest
  @CsvSource({"succeeded, SUCCEEDED, YES", "failed, FAILED, NO", "canceled, FAILED, NO"})
  void refundEvent_finishesTheJob(String status, WorkState state, Effect effect) {
    refund(() -> stripe.nextStatus("pending"));
    assertThat(deliver(stripe.update("re_1", status))).isEqualTo("COMPLETED");
    assertJob(REFUND, state, effect);
    assertJob(CHARGE, SUCCEEDED, YES);
  }

  @ParameterizedTest
  @CsvSource({"pm_card_visa, succeeded", "pm_card_chargeDeclined, requires_payment_method"})
  void eventAfterTheResponse_isADuplicate(String method, String status) {
    pay(method);
    assertThat(deliver(stripe.update("pi_1", status))).isEqualTo("DUPLICATE");
  }

  @Test
  void eventAfterALostResponse_findsTheJobInItsScope() {
    stripe.dropNextResponse();
    queue.scope("tenant-7").enqueueAndCommit(CHARGE.request(KEY, DEBIT).retryPolicy(SLOW_RETRIES));
    worker.runDue();
    assertThat(deliver(stripe.update("pi_1", "succeeded"))).isEqualTo("COMPLETED");
    waitHours(1);
    assertLedger(1, 1);
  }

  @Test
  void refundThatFailsAfterItsSuccess_isAConflict() {
    refund(() -> {});
    assertThat(deliver(stripe.update("re_1", "failed"))).isEqualTo("CONFLICT");
    assertJob(REFUND, SUCCEEDED, UNKNOWN);
  }

  @Test
  void secondPaymentOfAJob_isAConflict() {
    pay("pm_card_visa");
    assertThat(deliver(changed("pi_1", "pi_2"))).isEqualTo("CONFLICT");
  }

  @Test
  void eventsOfOthers_doNotFinishTheJob() {
    pay(DEBIT);
    String key = job(CHARGE).providerKey().toString();
    assertThat(
            deliver(
                changed(key, "7d0f5c1e-93b2-4a68-b1d4-52e8a06c3f97")
                    .body()
                    .replace("pi_1", "pi_9")))
        .isEqualTo("NOT_FOUND");
    assertThat(deliver(changed("\"default\"", "\"another-tenant\""))).isEqualTo("NOT_FOUND");
    assertThat(
            List.of(
                changed(key, "of-another-system"),
                changed("\"metadata\"", "\"other\""),
                changed("\"charge\"", "\"unlisted\""),
                changed("\"default\"", "\"not a scope\""),
                changed("\"payment_intent\"", "\"charge\""),
                changed("\"data\"", "\"account\":\"acct_1\",\"data\""),
                changed("\"data\"", "\"related_object\""),
                changed("\"succeeded\"", "\"processing\""),
                changed(
                    "\"succeeded\"", "\"requires_payment_method\",\"last_payment_error\":null")))
        .allSatisfy(event -> assertThat(deliver(event)).isEqualTo("IGNORED"));
    assertJob(CHARGE, PENDING, UNKNOWN);
  }

  @Test
  void badSignature_isRefused() {
    pay(DEBIT);
    String body = stripe.update("pi_1", "succeeded").body();
    String forged = FakeStripe.sign("{}", Instant.now()).signature();
    String stale = FakeStripe.sign(body, Instant.now().minusSeconds(3600)).signature();
    for (String signature : Arrays.asList(forged, stale, null, "", "t", "t=x,v1=0", "t=1,v1")) {
      assertThat(webhook.receive(body.getBytes(UTF_8), signature).status()).isEqualTo(400);
    }
    assertJob(CHARGE, PENDING, UNKNOWN);
  }

  /** Returns the first payment's success event with one text replaced. */
  private FakeStripe.Event changed(String text, String replacement) {
    String body = stripe.update("pi_1", "succeeded").body();
    assertThat(body).contains(text);
    return FakeStripe.sign(body.replace(text, replacement), Instant.now());
  }

  private String deliver(String body) {
    return deliver(FakeStripe.sign(body, Instant.now()));
  }
}
