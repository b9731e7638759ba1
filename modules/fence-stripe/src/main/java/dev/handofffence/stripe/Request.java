package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The request of one job, and the ways to find what it created. */
sealed interface Request permits PaymentRequest, RefundRequest {

  long PAGE_SIZE = 100;

  Operation create(StripeClient stripe, RequestOptions options) throws StripeException;

  /** Returns the operation that this request created, if its error names it. */
  Optional<Operation> operationIn(StripeError error);

  Operation retrieve(StripeClient stripe, String id, RequestOptions options) throws StripeException;

  /** Finds operations in Stripe's search index, which can lag behind. */
  List<Operation> search(StripeClient stripe, UUID providerKey, RequestOptions options)
      throws StripeException;

  /** Returns whether the request names a parent object whose operations can be listed. */
  boolean canList();

  /** Lists the parent's operations, newest first. Unlike a search, a list is up to date. */
  Page list(StripeClient stripe, @Nullable String after, RequestOptions options)
      throws StripeException;

  record Page(List<Operation> operations, boolean hasMore) {}
}
