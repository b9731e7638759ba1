package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCaptureParams;
import com.stripe.param.RefundCreateParams;
import com.stripe.param.common.EmptyParam;
import dev.handofffence.Effect;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.test.FakeStripe;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A builder keeps the map that is passed to setMetadata, which many jobs may share. */
class OwnMetadataTest extends StripeFixture {

  private static final WorkContract<String, String> TAGGED =
      StripeAccount.contract("tagged", String.class);
  private static final Map<String, String> TAGS = Map.of("source", "shop");

  @ParameterizedTest
  @CsvSource({
    "REFUND, true",
    "REFUND, false",
    "CAPTURE, true",
    "CAPTURE, false",
    "PAYMENT, true",
    "HOLD, true"
  })
  void applicationsMap_isSentButNotChanged(Kind kind, boolean isMutable) {
    Map<String, String> tags = isMutable ? new HashMap<>(TAGS) : TAGS;
    worker.register(define(TAGGED, adapter(kind, tags)));

    for (String tenant : List.of("red", "blue")) {
      String payload =
          switch (kind) {
            case REFUND -> run(CHARGE, tenant, "pm_card_visa").result().orElseThrow();
            case CAPTURE -> run(HOLD, tenant, "pm_card_visa").result().orElseThrow();
            default -> "pm_card_visa";
          };
      Work<String, String> job = run(TAGGED, tenant, payload);

      assertThat(job.effect()).isEqualTo(Effect.YES);
      assertThat(tags).isEqualTo(TAGS);
      List<FakeStripe.Created> created = kind == Kind.REFUND ? stripe.refunds() : stripe.payments();
      assertThat(created)
          .filteredOn(each -> job.result().orElseThrow().equals(each.id()))
          .singleElement()
          .satisfies(each ->
              assertThat(each.params())
                  .containsEntry("metadata[source]", "shop")
                  .containsEntry("metadata[" + kind.scope + "]", tenant)
                  .containsEntry(
                      "metadata[" + kind.providerKey + "]", job.providerKey().toString()));
    }
  }

  @Test
  void lostResponse_isFoundByALookup() {
    worker.register(define(TAGGED, adapter(Kind.REFUND, TAGS)));
    pay("pm_card_visa");
    stripe.failNextAfterProcessing();

    attempt(TAGGED, "pi_1");
    waitHours(2);

    assertJob(TAGGED, WorkState.SUCCEEDED, Effect.YES);
    assertThat(stripe.refunds()).hasSize(1);
  }

  @Test
  void clearedMetadata_stillNamesTheJob() {
    worker.register(
        define(
            TAGGED,
            account.refund(id ->
                RefundCreateParams.builder().setPaymentIntent(id).setMetadata(EmptyParam.EMPTY))));
    pay("pm_card_visa");

    attempt(TAGGED, "pi_1");

    assertThat(stripe.refunds().get(0).params())
        .containsEntry("metadata[fence_provider_key]", job(TAGGED).providerKey().toString());
  }

  private ProviderAdapter<String, String> adapter(Kind kind, Map<String, String> tags) {
    return switch (kind) {
      case PAYMENT -> account.payment(method -> params(method).putAllMetadata(tags));
      case HOLD -> account.hold(method -> params(method).putAllMetadata(tags));
      case CAPTURE ->
          account.capture(id -> id, id -> PaymentIntentCaptureParams.builder().setMetadata(tags));
      default ->
          account.refund(id -> RefundCreateParams.builder().setPaymentIntent(id).setMetadata(tags));
    };
  }

  private Work<String, String> run(
      WorkContract<String, String> contract, String tenant, String payload) {
    queue.scope(tenant).enqueueAndCommit(contract.request(KEY, payload));
    worker.runDue();
    return queue.scope(tenant).find(contract, KEY).orElseThrow();
  }
}
