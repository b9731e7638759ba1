package shop;

import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.stripe.StripeAccount;
import java.util.UUID;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The jobs that charge and refund an order. Their key is the order ID. */
@Configuration
class Payments {

  record Charge(int customerId, String stripeCustomer, String method, long cents) {}

  static final WorkContract<Charge, String> CHARGE =
      StripeAccount.contract("charge-card", Charge.class);
  static final WorkContract<String, String> REFUND =
      StripeAccount.contract("refund-payment", String.class);

  @Bean
  WorkDefinition<Charge, String> chargeCard(StripeAccount stripe, Orders orders) {
    return WorkDefinition.of(CHARGE)
        .authorize((tx, job) -> orders.mayCharge(orderId(job), job.payload().customerId()))
        .sendWith(stripe.payment(Payments::paymentIntent))
        .onCompletion((tx, job) -> orders.recordPayment(orderId(job), job));
  }

  @Bean
  WorkDefinition<String, String> refundPayment(StripeAccount stripe, Orders orders) {
    return WorkDefinition.of(REFUND)
        .authorize((tx, job) -> orders.mayRefund(orderId(job), job.payload()))
        .sendWith(stripe.refund(payment -> RefundCreateParams.builder().setPaymentIntent(payment)))
        .onCompletion((tx, job) -> orders.recordRefund(orderId(job), job));
  }

  private static UUID orderId(Work<?, ?> job) {
    return UUID.fromString(job.chainKey());
  }

  private static PaymentIntentCreateParams.Builder paymentIntent(Charge charge) {
    return PaymentIntentCreateParams.builder()
        .setAmount(charge.cents())
        .setCurrency("usd")
        .setCustomer(charge.stripeCustomer())
        .setPaymentMethod(charge.method());
  }
}
