package dev.handofffence.stripe;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static dev.handofffence.WorkState.PENDING;
import static dev.handofffence.WorkState.SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.test.FenceTest;
import dev.handofffence.testing.CapturedLog;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jooq.DSLContext;
import org.junit.jupiter.api.Test;

/** Tests the webhook of a process that lacks the definition of an event's contract. */
@FenceTest(
    migrations = {},
    restrictedRoles = true)
class MissingDefinitionTest extends StripeFixture {

  private static final String DEBIT = "pm_usBankAccount_success";

  @Test
  void successes_failedRefunds_andReturnedDebits_areRecorded() {
    pay(DEBIT);
    useOtherService(account);

    assertThat(deliver(stripe.update("pi_1", "succeeded"))).isEqualTo("COMPLETED");
    assertJob(CHARGE, SUCCEEDED, YES);
    assertThat(job(CHARGE).result()).contains("pi_1");

    attempt(REFUND, "pi_1");
    deliver(stripe.update("re_1", "failed"));
    assertThat(job(REFUND).effect()).isEqualTo(NO);

    deliver(stripe.dispute("pi_1", "insufficient_funds"));
    assertThat(job(CHARGE).effect()).isEqualTo(NO);
  }

  @Test
  void secondService_recordsWhatTheFirstWould_andAsksNoCustomer() {
    pay(DEBIT);
    StripeWebhook first = webhook;
    useOtherService(account);
    assertThat(deliver(stripe.update("pi_1", "requires_action"))).isEqualTo("IGNORED");
    assertThat(actions).isEmpty();
    List<FakeStripe.Event> events =
        List.of(stripe.update("pi_1", "succeeded"), stripe.dispute("pi_1", "insufficient_funds"));
    StripeWebhook second = webhook;

    for (FakeStripe.Event event : events) {
      webhook = second;
      assertThat(deliver(event)).isIn("COMPLETED", "RECORDED");
      webhook = first;
      assertThat(deliver(event)).isEqualTo("DUPLICATE");
    }
  }

  @Test
  void expiredHold_isNotTakenForACanceledPayment() {
    attempt(HOLD, "pm_card_visa");
    useOtherService(account);

    assertThat(deliver(stripe.update("pi_1", "canceled"))).isEqualTo("DUPLICATE");
    assertJob(HOLD, SUCCEEDED, YES);
  }

  @Test
  void eventsOfOtherApplications_areIgnoredQuietly(DSLContext db) {
    pay(DEBIT);
    String body = stripe.update("pi_1", "succeeded").body();
    WorkQueue routed =
        WorkQueue.builder(db)
            .scopeCheck(scope -> {
              if (scope.equals("unrouted")) {
                throw new FenceException(Problem.INVALID_REQUEST, "the scope has no store");
              }
            })
            .build();
    webhook = StripeWebhook.of(routed, account, stripe.webhookSecret(), otherDefinitions(account));

    try (CapturedLog log = CapturedLog.start()) {
      assertThat(
              List.of(
                  body.replace("\"charge\"", "\"theirs\""),
                  body.replace(job(CHARGE).providerKey().toString(), new UUID(1, 2).toString()),
                  body.replace("\"default\"", "\"theirs\""),
                  body.replace("\"default\"", "\"unrouted\"")))
          .extracting(event -> deliver(stripe.sign(event, Instant.now())))
          .containsOnly("IGNORED");
      assertThat(log.text()).isEmpty();
    }
    assertJob(CHARGE, PENDING, UNKNOWN);
  }

  @Test
  void jobWithoutARequestToThisAccount_failsTheDelivery() {
    pay(DEBIT);
    useOtherService(StripeAccount.of("acct_other", "sk_test_2").url(stripe.url()));

    assertThatThrownBy(() -> deliver(stripe.update("pi_1", "succeeded")))
        .hasMessageContainingAll("DUR100", "contract charge", "no definition", "acct_other");
    assertJob(CHARGE, PENDING, UNKNOWN);
  }

  @Test
  void jobWhoseAttemptTheStoreLacks_failsTheDelivery() {
    pay(DEBIT);
    queue.enqueueAndCommit(CHARGE.request("unsent", DEBIT));
    UUID key = queue.find(CHARGE, "unsent").orElseThrow().providerKey();
    String event =
        stripe
            .update("pi_1", "succeeded")
            .body()
            .replace(job(CHARGE).providerKey().toString(), key.toString());
    useOtherService(account);

    assertThatThrownBy(() -> deliver(stripe.sign(event, Instant.now())))
        .hasMessageContainingAll("contract charge", "no definition");
  }

  private void useOtherService(StripeAccount owner) {
    webhook = StripeWebhook.of(queue, owner, stripe.webhookSecret(), otherDefinitions(owner));
  }

  private static List<WorkDefinition<String, String>> otherDefinitions(StripeAccount owner) {
    return List.of(charges(StripeAccount.contract("subscription", String.class), owner));
  }
}
