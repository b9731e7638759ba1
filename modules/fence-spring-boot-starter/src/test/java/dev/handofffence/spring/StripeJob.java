package dev.handofffence.spring;

import com.stripe.param.RefundCreateParams;
import dev.handofffence.WorkDefinition;
import dev.handofffence.stripe.StripeAccount;
import org.springframework.context.annotation.Bean;

/**
 * The Stripe job that the webhook endpoint requires. It exists even without Stripe's properties.
 */
class StripeJob {

  @Bean
  WorkDefinition<String, String> refund() {
    return WorkDefinition.of(StripeAccount.contract("refund", String.class))
        .alwaysAuthorized()
        .sendWith(
            StripeAccount.of("acct_1", "sk_test_1")
                .refund(id -> RefundCreateParams.builder().setPaymentIntent(id)));
  }
}
