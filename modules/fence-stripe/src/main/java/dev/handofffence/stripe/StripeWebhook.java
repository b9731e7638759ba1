package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.stripe.exception.SignatureVerificationException;
import com.stripe.net.Webhook;
import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Verifies Stripe's events and reports the outcomes of payments and refunds to their jobs. An event
 * is matched by the provider key in its metadata, and may arrive early, late or more than once.
 * Thread-safe.
 *
 * <p>Subscribe to {@code payment_intent.succeeded}, {@code payment_intent.payment_failed}, {@code
 * payment_intent.canceled}, {@code refund.updated} and {@code refund.failed}, in any API version.
 */
public final class StripeWebhook {

  private static final Response INVALID = new Views.Response(400, "INVALID_SIGNATURE");
  private static final Response IGNORED = new Views.Response(200, "IGNORED");

  private final WorkQueue queue;
  private final String secret;
  private final List<WorkContract<?, String>> contracts;

  private StripeWebhook(WorkQueue queue, String secret, List<WorkContract<?, String>> contracts) {
    this.queue = queue;
    this.secret = secret;
    this.contracts = contracts;
  }

  /**
   * Creates the handler of a webhook endpoint.
   *
   * @param queue the queue; each event names its job's scope
   * @param secret the endpoint's signing secret, which starts with {@code whsec_}
   * @param contracts every payment and refund contract; the events of other contracts are ignored
   * @return the handler
   * @throws FenceException DUR100 if the secret is blank or there is no contract
   */
  public static StripeWebhook of(
      WorkQueue queue, String secret, List<? extends WorkContract<?, String>> contracts) {
    if (requireNonNull(secret, "secret").isBlank()) {
      throw StripeAccount.invalid("secret must be the signing secret of the webhook endpoint");
    } else if (contracts.isEmpty()) {
      throw StripeAccount.invalid("contracts must list the payment and refund contracts");
    }
    return new StripeWebhook(requireNonNull(queue, "queue"), secret, List.copyOf(contracts));
  }

  /**
   * Handles one delivery. Uses the current transaction if there is one, and otherwise commits its
   * own. If this method throws, respond with HTTP 500, so that Stripe delivers the event again.
   *
   * @param body the request body, exactly as it was received
   * @param signature the {@code Stripe-Signature} header, or null if it is missing
   * @return the response to send
   * @throws FenceException as for {@link WorkQueue#complete(WorkContract, UUID, String, Evidence)}
   */
  public Response receive(byte[] body, @Nullable String signature) {
    String json = new String(body, UTF_8);
    if (signature == null || !isSigned(json, signature)) {
      return INVALID;
    }
    JsonElement event = JsonParser.parseString(json);
    // A connected account chooses its own metadata, so its events prove nothing about a job.
    return text(event, "account").isPresent()
        ? IGNORED
        : at(event, "data", "object")
            .flatMap(StripeWebhook::operation)
            .flatMap(this::report)
            .<Response>map(status -> new Views.Response(200, status.name()))
            .orElse(IGNORED);
  }

  private boolean isSigned(String body, String signature) {
    try {
      return Webhook.Signature.verifyHeader(body, signature, secret, Webhook.DEFAULT_TOLERANCE);
    } catch (SignatureVerificationException | NumberFormatException | IndexOutOfBoundsException e) {
      return false; // the SDK throws the last two for a malformed header
    }
  }

  private Optional<OutcomeStatus> report(Operation operation) {
    Evidence<String> evidence = operation.evidence();
    String key = operation.metadata().getOrDefault(Operation.PROVIDER_KEY, "");
    String scope = operation.metadata().getOrDefault(Operation.SCOPE, "");
    if (evidence.isUnknown()
        || !key.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")
        || !scope.matches("[A-Za-z0-9._:-]{1,200}")) {
      return Optional.empty();
    }
    return contracts.stream()
        .filter(contract -> contract.name().equals(operation.metadata().get(Operation.CONTRACT)))
        .findFirst()
        .map(
            contract ->
                queue
                    .scope(scope)
                    .complete(contract, UUID.fromString(key), operation.id(), evidence));
  }

  /** Reads only stable fields, because an event has the endpoint's API version, not the SDK's. */
  private static Optional<Operation> operation(JsonElement object) {
    String type = text(object, "object").orElse("");
    if (!type.equals("payment_intent") && !type.equals("refund")) {
      return Optional.empty();
    }
    Optional<String> failure =
        at(object, "last_payment_error")
            .map(error -> text(error, "code").orElse("payment_failed"))
            .or(() -> text(object, "failure_reason"));
    return Optional.of(
        new Operation(
            text(object, "id").orElse(""),
            text(object, "status").orElse(""),
            failure.orElse(null),
            Map.of(
                Operation.PROVIDER_KEY, text(object, "metadata", Operation.PROVIDER_KEY).orElse(""),
                Operation.CONTRACT, text(object, "metadata", Operation.CONTRACT).orElse(""),
                Operation.SCOPE, text(object, "metadata", Operation.SCOPE).orElse(""))));
  }

  private static Optional<String> text(JsonElement root, String... path) {
    return at(root, path).filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsString);
  }

  private static Optional<JsonElement> at(JsonElement root, String... path) {
    Optional<JsonElement> found = Optional.of(root);
    for (String name : path) {
      found = found.map(each -> each instanceof JsonObject object ? object.get(name) : null);
    }
    return found.filter(each -> !each.isJsonNull());
  }

  /**
   * The HTTP response to a delivery.
   *
   * <p>Immutable, and compared by value. Methods may be added to this interface in any release.
   */
  public interface Response {
    /** {@return 400 if the signature is missing, wrong or more than five minutes old, else 200} */
    int status();

    /**
     * {@return {@code INVALID_SIGNATURE}; {@code IGNORED} for an event without an outcome of a
     * listed contract; or the name of an {@link OutcomeStatus}}
     */
    String body();
  }
}
