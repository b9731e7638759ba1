package shop;

import com.google.gson.JsonSyntaxException;
import com.stripe.exception.SignatureVerificationException;
import com.stripe.exception.StripeException;
import com.stripe.model.Event;
import com.stripe.model.PaymentIntent;
import com.stripe.net.Webhook;
import dev.handofffence.Evidence;
import dev.handofffence.WorkQueue;
import java.util.Optional;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Completes charge jobs from Stripe's signed events. */
@RestController
record StripeWebhook(WorkQueue queue, @Value("${stripe.webhook-secret}") String secret) {

  @PostMapping("/stripe/webhook")
  String receive(@RequestBody String body, @RequestHeader("Stripe-Signature") String signature)
      throws StripeException {
    Event event = Webhook.constructEvent(body, signature, secret);
    // getObject() would be empty for an event of another API version.
    if (event.getDataObjectDeserializer().deserializeUnsafe() instanceof PaymentIntent payment) {
      Optional<UUID> key = StripeOutcomes.providerKey(payment);
      Evidence<String> evidence = StripeOutcomes.evidence(payment);
      if (key.isPresent() && !evidence.isUnknown()) {
        return queue.complete(ChargeCard.CONTRACT, key.get(), payment.getId(), evidence).name();
      }
    }
    return "IGNORED";
  }

  @ExceptionHandler({SignatureVerificationException.class, JsonSyntaxException.class})
  @ResponseStatus(HttpStatus.BAD_REQUEST)
  void rejectInvalidEvent() {}
}
