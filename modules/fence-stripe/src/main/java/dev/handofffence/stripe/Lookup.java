package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.net.RequestOptions;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One call of the reconciler. It tries every way to find the job's operations, even if one fails.
 */
final class Lookup {

  private final Kind kind;
  private final Request request;
  private final Work<?, ?> work;
  private final CancellationToken cancellation;
  private final StripeClient stripe;
  private final RequestOptions options;

  private @Nullable Evidence<String> answer;
  private @Nullable StripeException failure;
  private boolean hasOpenOperation;

  Lookup(
      DefaultStripeAccount account,
      Kind kind,
      Request request,
      Work<?, ?> work,
      CancellationToken cancellation) {
    this.kind = kind;
    this.request = request;
    this.work = work;
    this.cancellation = cancellation;
    this.stripe = account.transport().client();
    this.options = account.options().build();
  }

  Evidence<String> run() throws StripeException {
    read(
        work.reference()
            .map(id -> after -> Request.Page.of(request.retrieve(stripe, id, options))));
    boolean hasSeenAll = read(request.list(stripe, options));
    read(request.search(stripe, work.providerKey(), options));
    if (answer != null) {
      return answer;
    } else if (hasSeenAll) {
      // A failed operation does not reject the job, because a later request may still arrive.
      return hasOpenOperation || work.reference().isPresent()
          ? Evidence.unknown()
          : Evidence.notFound();
    } else if (failure != null) {
      throw failure;
    }
    return Evidence.unknown();
  }

  /** Reads until there is an answer. Returns whether it has read the whole listing. */
  private boolean read(Optional<Request.Listing> listing) {
    try {
      String after = null;
      while (listing.isPresent() && answer == null) {
        cancellation.throwIfCanceled();
        Request.Page page = listing.get().after(after);
        for (Operation operation : page.operations()) {
          after = operation.id();
          consider(operation);
        }
        if (!page.hasMore()) {
          return true;
        }
      }
    } catch (StripeException e) {
      if (failure == null) {
        failure = e;
      } else {
        failure.addSuppressed(e);
      }
    }
    return false;
  }

  /** If the job has an open operation, only that one is asked about. */
  private void consider(Operation operation) throws StripeException {
    boolean isWanted =
        work.reference()
            .map(operation.id()::equals)
            .orElseGet(() -> request.caused(operation, work.providerKey()));
    if (isWanted && answer == null) {
      Charges<StripeException> charges = Charges.of(stripe, operation.id(), options);
      Evidence<String> evidence = operation.evidence(kind, charges);
      // A debit that was returned leaves its PaymentIntent succeeded.
      if (kind == Kind.PAYMENT && evidence.isApplied() && charges.isDisputedDebit()) {
        evidence = Evidence.unknown();
      }
      hasOpenOperation |= evidence.isUnknown();
      if (evidence.isApplied() || work.reference().isPresent()) {
        answer = evidence;
      }
    }
  }
}
