package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkState.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.WorkExit;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.evidence.Bank.Status;
import dev.handofffence.evidence.Shop.Channel;
import dev.handofffence.evidence.Shop.Notification;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Plays pairs of histories that leave the same rows in the store, although the bank has paid in
 * only one of them. Every rule gives both the same answer, so each test also shows which further
 * fact corrects it. The limitations in docs/guarantees.md list these cases.
 */
class EqualFactsTest {

  /** All rows of a job that the rules read, without its IDs and times. */
  private static final String ROWS =
      """
      SELECT concat_ws(' | ', w.final_state, w.effect, w.code, w.rejected, w.revision, w.failover_no,
          (SELECT string_agg(concat_ws(' ', lease_generation, revision, state, report, code, reference IS NULL,
                                       provider_safety, destination), ', ' ORDER BY lease_generation)
           FROM durable.permit p WHERE p.work_id = w.work_id),
          (SELECT string_agg(concat_ws(' ', lease_generation, revision, kind, source, code, reference IS NULL,
                                       failover_id), ', ' ORDER BY entry)
           FROM durable.outcome o WHERE o.work_id = w.work_id))
      FROM durable.work w WHERE w.idempotency_key = '%s'
      """;

  @AutoClose private final Shop shop = new Shop();

  /**
   * Without a reconciler there is no lookup, and without a failover no release. So "unknown" would
   * cost one finding for each customer who has paid at the second try.
   */
  @Test
  void replayedSuccessOfAnUnnamedPayment_equalsTheSuccessOfANewOne() {
    shop.deploy(PROVIDER_KEYED);
    timeOutAndReject("replayed", /* namesIt= */ false);
    answerPaid(shop.bank.first("replayed"));
    timeOutAndReject("topped-up", /* namesIt= */ false);
    answerPaid(shop.bank.create("topped-up", shop.work("topped-up").providerKey(), Status.PAID));

    assertThat(rows("replayed")).isEqualTo(rows("topped-up")).contains("rejected operator");
    assertThat(List.of("replayed", "topped-up")).map(shop.bank::charges).containsExactly(0L, 1L);

    List.of("replayed", "topped-up")
        .forEach(order ->
            shop.bank.operations(order).forEach(it -> shop.report(it, Channel.SETTLEMENT)));
    assertThat(shop.effect("replayed")).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.effect("topped-up")).isEqualTo(Effect.YES);
  }

  @Test
  void replayedSuccessOfANamedPayment_isDisputed() {
    shop.deploy(PROVIDER_KEYED);
    timeOutAndReject("replayed", /* namesIt= */ true);
    answerPaid(shop.bank.first("replayed"));

    assertThat(shop.effect("replayed")).isEqualTo(Effect.UNKNOWN);
  }

  /**
   * Readers say "unknown" for both. A callback that said so would run for every job that has ever
   * failed, and the "no" that follows would make the application act on each failure again.
   */
  @Test
  void failedJobWhoseRetryWasLost_equalsEveryOtherFailedJob() {
    List<String> orders = List.of("retried", "untouched");
    shop.deploy(MANUAL_RESOLUTION);
    orders.forEach(shop::fail);
    shop.disconnectStandby();
    shop.retry(shop.byId("retried"));
    shop.bank.reply("retried", Reply.PAY);
    shop.runLater();
    shop.failOver();
    shop.settle();

    assertThat(rows("retried")).isEqualTo(rows("untouched")).contains("provider_503");
    assertThat(orders).map(shop.bank::charges).containsExactly(1L, 0L);
    assertThat(orders).map(shop::effect).containsOnly(Effect.UNKNOWN);

    shop.report(shop.bank.first("retried"), Channel.SETTLEMENT);
    shop.settle();
    assertThat(shop.callbacks("retried"))
        .map(Notification::effect)
        .containsExactly(Effect.NO, Effect.YES);
    assertThat(shop.callbacks("untouched")).containsExactly(new Notification(FAILED, Effect.NO));
  }

  /**
   * The lost request can still be queued after two hours. Without a declared lookup delay,
   * "unknown" would stop every declined payment until the recovery has ended.
   */
  @ParameterizedTest
  @CsvSource({"false, NO", "true, UNKNOWN"})
  void declineLongAfterAFailover_endsTheLoss_unlessTheLookupDelayIsLonger(
      boolean reconciles, Effect effect) {
    List<String> orders = List.of("lost", "new");
    shop.deploy(PROVIDER_KEYED);
    shop.reconciles = reconciles;
    shop.lookupDelay = LookupDelay.atMost(Duration.ofHours(6));
    shop.attempt("earlier");
    shop.disconnectStandby();
    shop.attempt("lost", Reply.TIME_OUT);
    shop.failOver();
    shop.advance(Duration.ofHours(2));

    orders.forEach(order -> shop.attempt(order, Reply.DECLINE));

    assertThat(rows("lost")).isEqualTo(rows("new")).contains("lost store");
    assertThat(orders).map(shop.bank::requests).containsExactly(2, 1);
    assertThat(orders).map(shop::effect).containsOnly(effect);
  }

  /** The call times out, its payment fails, and an operator retries the job after a finding. */
  private void timeOutAndReject(String order, boolean namesIt) {
    shop.enqueue(order);
    shop.runAndReport(Status.DECLINED, WorkExit.ambiguous("timeout"));
    shop.cancel(order);
    shop.resolve(
        shop.byId(order),
        namesIt ? Shop.evidence(shop.bank.first(order)) : Outcome.rejected("card_declined"));
    shop.retry(shop.byId(order).includingRejected().includingCanceled());
    shop.advance(Duration.ofMinutes(1));
  }

  private void answerPaid(Bank.Operation payment) {
    shop.run(job ->
        job.handOff(tx -> true).thenSend(key -> Outcome.applied("receipt", payment.reference)));
  }

  private String rows(String order) {
    return shop.store.database.queryValue(ROWS.formatted(order));
  }
}
