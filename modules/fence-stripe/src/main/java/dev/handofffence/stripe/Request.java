package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The request of one job, and the ways to find its outcome. */
sealed interface Request permits PaymentRequest, ChangeRequest, RefundRequest {

  long PAGE_SIZE = 100;

  Operation send(StripeClient stripe, RequestOptions options) throws StripeException;

  /** Returns the operation that this request created or changed, if its error names it. */
  Optional<Operation> operationIn(StripeError error, UUID providerKey);

  /** Returns whether this request, or a repetition of it, created or changed the operation. */
  boolean caused(Operation operation, UUID providerKey);

  Operation retrieve(StripeClient stripe, String id, RequestOptions options) throws StripeException;

  /**
   * Returns a Stripe list that includes the request's operations, or empty if there is no such
   * list. Unlike a {@link #search}, a list is always up to date.
   */
  Optional<Listing> list(StripeClient stripe, RequestOptions options);

  /**
   * Returns a search for the operations with the provider key, or empty if this kind of request has
   * none. A search can lag behind by an hour, and is not available in India
   * (https://docs.stripe.com/api/payment_intents/search).
   */
  default Optional<Listing> search(StripeClient stripe, UUID providerKey, RequestOptions options) {
    return Optional.empty();
  }

  /** Operations, newest first. */
  @FunctionalInterface
  interface Listing {

    /** Returns the page after the operation with this ID, or the first page for null. */
    Page after(@Nullable String id) throws StripeException;
  }

  record Page(List<Operation> operations, boolean hasMore) {

    static Page of(Operation only) {
      return new Page(List.of(only), false);
    }
  }
}
