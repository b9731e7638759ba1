package shop;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.PaymentIntent;
import com.stripe.model.Refund;
import com.stripe.net.RequestOptions;
import com.stripe.param.PaymentIntentSearchParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.Work;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.springframework.stereotype.Component;

/** The Stripe API calls that the shop makes. */
@Component
class StripeGateway {

  static final Provider PROVIDER =
      Provider.named("stripe").limit(Limit.concurrency(20).andRate(20, Duration.ofSeconds(1)));

  private final StripeClient client;

  StripeGateway(StripeClient client) {
    this.client = client;
  }

  PaymentIntent charge(UUID key, Charge charge) throws StripeException {
    return client.v1().paymentIntents().create(charge.toParams(key), options(key));
  }

  /**
   * Finds a job's payment by the PaymentIntent ID that is stored as the job's reference. If the job
   * has no reference, searches for a successful payment with its provider key. Stripe's search is
   * eventually consistent, so such a payment may exist even if the result is empty. For the same
   * reason, the search ignores failed payments: a later attempt may have succeeded.
   */
  Optional<PaymentIntent> findPayment(Work<Charge, String> work) throws StripeException {
    if (work.reference().isPresent()) {
      return Optional.of(client.v1().paymentIntents().retrieve(work.reference().get()));
    }
    String query = "metadata['provider_key']:'" + work.providerKey() + "' AND status:'succeeded'";
    var search = PaymentIntentSearchParams.builder().setQuery(query).build();
    return client.v1().paymentIntents().search(search).getData().stream().findFirst();
  }

  Refund refund(UUID key, String payment) throws StripeException {
    var params = RefundCreateParams.builder().setPaymentIntent(payment).build();
    return client.v1().refunds().create(params, options(key));
  }

  Refund retrieveRefund(String id) throws StripeException {
    return client.v1().refunds().retrieve(id);
  }

  private static RequestOptions options(UUID key) {
    return RequestOptions.builder().setIdempotencyKey(key.toString()).build();
  }
}
