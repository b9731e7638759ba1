package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.test.FakeStripe;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Stripe's API version 2019-02-11 renamed two statuses, and did not change their meaning. */
class FormerStatusesTest extends StripeFixture {

  private static final String DEBIT = "pm_usBankAccount_success";

  @Test
  void failedDebit_failsTheJob() {
    pay(DEBIT);

    deliverAs(
        stripe.decline("pi_1", "insufficient_funds"), "requires_payment_method", "requires_source");

    assertJob(CHARGE, WorkState.FAILED, Effect.NO);
  }

  @Test
  void requiredAction_reachesTheListener() {
    pay(DEBIT);

    deliverAs(
        stripe.update("pi_1", "requires_action"), "requires_action", "requires_source_action");

    assertThat(actions).hasSize(1);
  }

  private void deliverAs(FakeStripe.Event event, String status, String formerName) {
    String body = event.body().replace('"' + status + '"', '"' + formerName + '"');
    assertThat(body).contains(formerName);
    deliver(stripe.sign(body, Instant.now()));
  }
}
