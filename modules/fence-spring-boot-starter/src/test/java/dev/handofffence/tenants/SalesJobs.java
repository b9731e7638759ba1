package dev.handofffence.tenants;

import com.stripe.param.PaymentIntentCreateParams;
import dev.handofffence.WorkDefinition;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.tenants.Sales.Charge;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The job that charges a sale. */
@Configuration
public class SalesJobs {

  @Bean
  WorkDefinition<Charge, String> charge(StripeAccount stripe, Sales sales) {
    return WorkDefinition.of(Sales.CHARGE)
        .authorize((tx, job) -> sales.mayCharge(job))
        .sendWith(
            stripe.payment((Charge charge) ->
                PaymentIntentCreateParams.builder()
                    .setCustomer(charge.customer())
                    .setPaymentMethod(charge.method())
                    .setAmount(charge.cents())
                    .setCurrency("usd")))
        .onCompletion((tx, job) -> sales.recordPayment(job));
  }
}
