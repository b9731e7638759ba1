package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCaptureParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Effect;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs that shared a builder would send each other's customers, amounts and metadata. */
class SharedBuilderTest extends StripeFixture {

  @ParameterizedTest
  @ValueSource(strings = {"payment", "hold", "capture", "refund"})
  void sharedBuilder_isRefusedForTheFirstJob(String kind, DataSource database) {
    var payment = params("pm_card_visa");
    var capture = PaymentIntentCaptureParams.builder();
    var refund = RefundCreateParams.builder().setPaymentIntent("pi_1");
    worker.register(
        define(
            CHARGE,
            switch (kind) {
              case "payment" -> account.payment(any -> payment);
              case "hold" -> account.hold(any -> payment);
              case "capture" -> account.capture(any -> "pi_1", any -> capture);
              default -> account.refund(any -> refund);
            }));

    pay("pm_card_visa");

    WorkOperator operator = WorkOperator.of(database);
    assertThat(stripe.requests()).isZero();
    assertThat(job(CHARGE).effect()).isEqualTo(Effect.NO);
    assertThat(operator.errors(operator.list(WorkFilter.all(), 1).get(0)))
        .anyMatch(error -> error.message().contains("a new builder"));
  }
}
