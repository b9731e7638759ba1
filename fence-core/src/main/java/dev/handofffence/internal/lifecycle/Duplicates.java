package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.ledger.Declaration;
import dev.handofffence.internal.ledger.Ledger;
import dev.handofffence.internal.ledger.Operation;
import dev.handofffence.internal.ledger.Request;
import dev.handofffence.internal.ledger.Successes.Standing;
import dev.handofffence.internal.ledger.Successes.Success;
import dev.handofffence.internal.store.Envelope;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds out whether a job has had its effect more than once (protocol section 5). */
record Duplicates(Ledger ledger) {

  // How many effects are there?

  /** Returns how many effects were reported or are under way, including disputed ones. */
  int effects() {
    return count(only(operations(), each -> mayBeAPayment(each) || isKnownToBeOpen(each)));
  }

  /** A line that may be a fee is no second payment, unless an operator has confirmed it. */
  private boolean mayBeAPayment(Operation operation) {
    return operation.isOnlyDoubted()
        ? isPaid(operation)
        : ledger.operations().hasSuccess(operation);
  }

  /**
   * After a loss, an operation may look open only because its rejection was lost. The failover may
   * have taken with it both the decline of payment A and the retry that made payment B. So a second
   * payment beside A is not yet a duplicate.
   */
  private boolean isKnownToBeOpen(Operation operation) {
    return ledger.operations().isOpen(operation) && !any(requests(), Request::isLoss);
  }

  /**
   * Returns the smallest number of effects that explains the given operations. An idempotent effect
   * cannot be duplicated: an address that was set twice is simply set.
   */
  private int count(List<Operation> operations) {
    // Only the attempts that have reported these operations matter. Suppose that a call to the
    // former bank was ruled out, and two attempts then report "paid" from the new one. Their key
    // has still made only one payment.
    List<Request> attempts = operations.stream().flatMap(each -> each.attempts().stream()).toList();
    // An operation that only a webhook has reported can come from any request.
    List<Request> origins = any(operations, each -> !each.isOfAttempt()) ? requests() : attempts;
    if (!origins.isEmpty() && allAre(ProviderSafety.IDEMPOTENT, origins)) {
      return 0;
    }
    List<Operation> named = only(operations, each -> each.reference() != null);
    List<Operation> unnamed =
        only(operations, each -> each.reference() == null && each.isOfAttempt());
    return allAre(ProviderSafety.PROVIDER_KEYED, attempts)
        ? countWithAKey(named, unnamed)
        : countWithoutAKey(named, unnamed);
  }

  /**
   * The bank answers every request that has the same idempotency key with the same payment. Two
   * attempts that report just "paid" are therefore one payment, unless they have brought back
   * different results.
   */
  private static int countWithAKey(List<Operation> named, List<Operation> unnamed) {
    List<byte[]> results =
        unnamed.stream()
            .map(each -> each.reports().getFirst().result())
            .filter(Objects::nonNull)
            .toList();
    return (int) Math.max(named.size(), Envelope.countDistinct(results));
  }

  /**
   * Without an idempotency key, each attempt makes a payment of its own. But if an attempt reports
   * just "paid" and a webhook reports payment A, that is the ordinary case of one payment. So each
   * reference that no attempt has named is paired with a success without a reference, if one is
   * left.
   */
  private static int countWithoutAKey(List<Operation> named, List<Operation> unnamed) {
    int namedByAttempts = only(named, Operation::isOfAttempt).size();
    int namedByOthers = named.size() - namedByAttempts;
    return namedByAttempts + Math.max(namedByOthers, unnamed.size());
  }

  /**
   * Whether all requests have the given safety and the same destination. An idempotency key or an
   * idempotent effect prevents a duplicate only at one destination. Two attempts that have paid
   * from different bank accounts have paid twice, although they had the same key.
   */
  boolean allRequestsAre(ProviderSafety safety) {
    return allAre(safety, requests());
  }

  private static boolean allAre(ProviderSafety safety, List<Request> all) {
    return all.stream()
        .map(Request::declared)
        .allMatch(each -> each.safety() == safety && each.reaches(all.get(0).declared()));
  }

  // Has a transition revealed another one?

  /**
   * Whether a further operation has been accepted or paid, beside one that still stands. Both steps
   * are news. An operator who is told that a second payment is under way can try to stop it, and
   * must be told again if it is paid all the same, because it then needs a refund.
   */
  boolean haveGrownSince(Ledger earlier) {
    Duplicates before = new Duplicates(earlier);
    return hasMore(before, Duplicates::paidOrOpen) || hasMore(before, Duplicates::paid);
  }

  /**
   * Whether the selected operations are a duplicate, and include an effect that the earlier ledger
   * did not select. Comparing the totals would not do. If a settlement report shows the duplicate B
   * as reversed and lists a new duplicate C, there are two payments as before, but nobody has been
   * told of C.
   */
  private boolean hasMore(Duplicates before, Function<Duplicates, List<Operation>> selection) {
    List<Operation> now = selection.apply(this);
    List<Operation> known =
        only(selection.apply(before), old -> any(now, each -> isSame(old, each)));
    int effects = count(now);
    return effects > 1 && effects > before.count(known);
  }

  private List<Operation> paid() {
    return only(operations(), this::isPaid);
  }

  private List<Operation> paidOrOpen() {
    return only(operations(), each -> isPaid(each) || isKnownToBeOpen(each));
  }

  /** Whether an operation has a success that no rejection contradicts. */
  private boolean isPaid(Operation operation) {
    List<Success> own = only(ledger.successes().all(), each -> each.operation().equals(operation));
    return any(own, each -> each.standing() != Standing.CONTRADICTED);
  }

  /** Compares the operations of two ledgers. One without a reference is known by its success. */
  private static boolean isSame(Operation one, Operation other) {
    return Objects.equals(one.reference(), other.reference())
        && (one.reference() != null || one.reports().equals(other.reports()));
  }

  // May there be one that nobody has seen?

  /**
   * Returns the open attempts that may have paid in addition to the job's success. Suppose that an
   * operator rules out a stalled attempt, the next one pays, and the stalled worker then reports
   * that its call has timed out. Unless that call was safe to repeat, somebody must check for a
   * second payment. Only requests count, and not a claim under another account that has sent
   * nothing.
   *
   * <p>Another attempt must be able to have had the success. If the job's only call has timed out
   * and a webhook reports a payment, it is that call's payment, and there is no second one.
   *
   * <p>An attempt that the reconciler has ruled out normally does not count as such another
   * attempt. But suppose that the reconciler's lookups have found nothing for the later, open
   * attempt either, and a payment is then reported. That shows that the lookups overlook payments,
   * so the first attempt may have paid as well.
   */
  List<Request> mayHavePaidToo() {
    List<Request> attempts = ledger.requests().attempts();
    List<Request> ofAll = twoPerDestination(attempts);
    List<Request> withEffect =
        twoPerDestination(only(attempts, ledger.operations()::mayHaveEffect));
    boolean wasRuledOut = ledger.reports().wasRuledOutByReconciler();
    return only(
        ledger.requests().open(),
        open ->
            !open.isLoss()
                && hasRival(
                    open, wasRuledOut && ledger.requests().wasMissed(open) ? ofAll : withEffect));
  }

  private static boolean hasRival(Request open, List<Request> attempts) {
    Declaration declared = open.declared();
    return any(
        attempts,
        each ->
            !each.equals(open)
                && (!declared.allowsRepeats() || !each.declared().reaches(declared)));
  }

  /** Two are enough to find one that is not the open attempt, without comparing all pairs. */
  private static List<Request> twoPerDestination(List<Request> attempts) {
    Map<@Nullable String, Integer> seen = new HashMap<>();
    return only(attempts, each -> seen.merge(each.declared().destination(), 1, Integer::sum) <= 2);
  }

  private List<Request> requests() {
    return ledger.requests().all();
  }

  private List<Operation> operations() {
    return ledger.operations().all();
  }
}
