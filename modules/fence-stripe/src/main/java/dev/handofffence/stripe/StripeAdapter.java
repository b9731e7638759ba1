package dev.handofffence.stripe;

import static java.util.Objects.requireNonNullElse;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Handoff;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends a job's request to Stripe, maps errors to exits, and looks up ambiguous jobs.
 *
 * @param requests builds the request from a payload and the job's metadata
 * @param contractName empty until the adapter is added to a definition
 */
record StripeAdapter<P>(
    StripeAccount account,
    BiFunction<P, Map<String, String>, Request> requests,
    String contractName)
    implements ProviderAdapter<P, String> {

  @Override
  public ProviderAdapter<P, String> forContract(WorkContract<P, String> contract) {
    boolean fitsKeyLifetime =
        contract
            .idempotencyWindow()
            .filter(window -> window.compareTo(StripeAccount.KEY_LIFETIME) <= 0)
            .isPresent();
    if (!fitsKeyLifetime || contract.notFoundDelay().compareTo(StripeAccount.NOT_FOUND_DELAY) < 0) {
      throw StripeAccount.invalid(
          ("contract %s must be PROVIDER_KEYED with an idempotencyWindow of at most 24 hours and a"
                  + " notFoundDelay of at least 1 hour; create it with StripeAccount.contract(..)")
              .formatted(contract.name()));
    }
    return new StripeAdapter<>(account, requests, contract.name());
  }

  @Override
  public WorkExit<String> execute(WorkContext<P, String> work, Handoff<Void, String> handoff) {
    Request request = requests.apply(work.payload(), Operation.metadataOf(contractName, work));
    RequestOptions options =
        account.options().setIdempotencyKey(work.providerKey().toString()).build();
    Transport transport = account.transport();
    StripeClient stripe = transport.client();
    return handoff
        .ifThrown(StripeException.class, e -> exitOf(e, request, transport))
        .thenSubmit(key -> request.create(stripe, options).exit());
  }

  private static WorkExit<String> exitOf(StripeException e, Request request, Transport transport) {
    int status = requireNonNullElse(e.getStatusCode(), 0);
    StripeError error = e.getStripeError();
    if (status == 0) {
      return transport.mayHaveSent()
          ? WorkExit.ambiguous("no_response")
          : WorkExit.retryBeforeEffect("stripe_unreachable");
    } else if (error == null) { // not Stripe's format, so a proxy may have answered
      return WorkExit.ambiguous("http_" + status);
    }
    String code = requireNonNullElse(error.getCode(), "http_" + status);
    Operation operation = request.operationIn(error).orElse(null);
    boolean isRateLimited = status == 429 || (status == 400 && code.equals("rate_limit"));
    if (operation != null && (isRateLimited || status == 401 || status == 403)) {
      return operation.exit(); // the request was processed, whatever the status suggests
    } else if (isRateLimited) {
      // A lock timeout concerns one object, so the other jobs need not wait.
      return code.equals("lock_timeout")
          ? WorkExit.retryBeforeEffect(code)
          : WorkExit.throttled(code, retryAfter(transport));
    } else if (status == 409 || code.equals("idempotency_key_in_use")) {
      return WorkExit.ambiguous(code);
    } else if ("idempotency_error".equals(error.getType())) {
      return WorkExit.reconcile("idempotency_error");
    }
    return switch (status) {
      case 400, 402, 404 -> refusal(status, code, operation);
      case 401, 403 -> WorkExit.retryBeforeEffect(code);
      default -> isStored(transport) ? WorkExit.reconcile(code) : WorkExit.ambiguous(code);
    };
  }

  /**
   * Stripe validates parameters before it looks up the idempotency key. Only a decline, or an error
   * that names the request's operation, is therefore also the answer to earlier attempts.
   */
  private static WorkExit<String> refusal(int status, String code, @Nullable Operation operation) {
    if (operation == null) {
      return status == 402 ? WorkExit.rejected(code) : WorkExit.failedWithoutEffect(code);
    }
    return Operation.NEEDS_METHOD.equals(operation.status())
        ? WorkExit.rejected(code, operation.id())
        : operation.exit();
  }

  /** Returns whether every retry with this idempotency key would get the same error. */
  private static boolean isStored(Transport transport) {
    return transport.header("Idempotent-Replayed").equals("true")
        || transport.header("Stripe-Should-Retry").equals("false");
  }

  private static Duration retryAfter(Transport transport) {
    String seconds = transport.header("Retry-After");
    return Duration.ofSeconds(seconds.matches("\\d{1,9}") ? Long.parseLong(seconds) : 2);
  }

  @Override
  public Optional<WorkReconciler<P, String>> reconciler() {
    return Optional.of(this::lookUp);
  }

  private Evidence<String> lookUp(Work<P, String> work, CancellationToken cancellation)
      throws StripeException {
    Request request = requests.apply(work.payload(), Map.of());
    StripeClient stripe = account.transport().client();
    RequestOptions options = account.options().build();
    if (work.reference().isPresent()) {
      return request.retrieve(stripe, work.reference().get(), options).evidence();
    }
    List<Operation> found = new ArrayList<>(request.search(stripe, work.providerKey(), options));
    String after = null;
    boolean hasMore = request.canList();
    while (hasMore && success(found, work).isEmpty()) {
      cancellation.throwIfCancelled();
      Request.Page page = request.list(stripe, after, options);
      for (Operation operation : page.operations()) {
        after = operation.id();
        if (operation.belongsTo(work)) {
          found.add(operation);
        }
      }
      hasMore = page.hasMore();
    }
    // A failed operation does not reject the job, because a later request may still arrive.
    boolean isRuledOut =
        request.canList() && found.stream().noneMatch(each -> each.evidence().isUnknown());
    return success(found, work).orElse(isRuledOut ? Evidence.notFound() : Evidence.unknown());
  }

  private static Optional<Evidence<String>> success(List<Operation> found, Work<?, ?> work) {
    return found.stream()
        .filter(operation -> operation.belongsTo(work))
        .map(Operation::evidence)
        .filter(Evidence::isApplied)
        .findFirst();
  }
}
