package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.lifecycle.Timeline.DAY;
import static dev.handofffence.internal.lifecycle.Timeline.MINUTE;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.internal.lifecycle.BookedApplication.Naming;
import dev.handofffence.internal.lifecycle.Books.Payment;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The operator of a {@link BookedHistory}, who checks every unknown effect and every conflict in
 * the provider's books, and tells the truth. The operator trusts the library's {@code NO}, and
 * usually retries such a job.
 */
final class BookedOperator {
  private static final int MAX_RETRIES = 3;
  private static final int MAX_FINDINGS_PER_VISIT = 8;

  /** Whether the library has called for a decision. */
  boolean wasNeeded;

  private final BookedHistory history;
  private final Set<String> paymentsRuledOn = new HashSet<>();
  private boolean isVisitPlanned;
  private boolean hasGivenUp;
  private int retries;

  BookedOperator(BookedHistory history) {
    this.history = history;
  }

  void planVisit() {
    boolean hasTask = effect() == Effect.UNKNOWN || (isUnpaid() && !hasGivenUp) || hasConflict();
    if (hasTask && !isVisitPlanned && !history.isActive()) {
      isVisitPlanned = true;
      history.time.after(history.time.between("visit", 20 * MINUTE, 5 * DAY), this::visit);
    }
  }

  /** Records what the bank has said on the telephone. */
  void hearOf(Payment payment) {
    if (effect() == Effect.UNKNOWN) {
      resolve();
    } else {
      correct(Optional.of(payment));
    }
  }

  private void visit() {
    isVisitPlanned = false;
    Books books = history.books;
    if (history.isActive()) {
      return;
    }
    if (effect() == Effect.UNKNOWN) {
      boolean expectsWebhook =
          history.scenario.job().ledger().awaitsOutcome()
              && books.payments.stream()
                  .anyMatch(each -> each.changedAt() > history.time.now() - 4 * DAY);
      if (books.isDecided() && !expectsWebhook) {
        resolve();
      }
    } else if (hasConflict()) {
      if (books.isDecided()) {
        wasNeeded = true;
        correct(books.last());
        history.scenario = history.scenario.acknowledged();
      }
    } else if (isUnpaid() && !hasGivenUp) {
      hasGivenUp =
          retries++ == MAX_RETRIES || !history.time.chance("retry", 0.85) || !history.play("retry");
    }
  }

  /** Rules on one payment at a time, and on the whole job if that does not help. */
  private void resolve() {
    wasNeeded = true;
    for (int i = 0; i < MAX_FINDINGS_PER_VISIT; i++) {
      if (effect() == Effect.UNKNOWN && !history.row().is(WorkState.READY)) {
        history.play("resolve " + nextFinding());
      }
    }
  }

  private String nextFinding() {
    String open = history.scenario.answer("open");
    boolean isPending = !open.equals("none");
    String shown = isPending ? open : history.scenario.answer("reference");
    Optional<Payment> named =
        history.books.payments.stream()
            .filter(each ->
                shown.equals("none")
                    ? history.scenario.job().hasReference(each.id)
                    : each.id.equals(shown))
            .findFirst();
    if (named.isPresent() && (isPending || choosesToName(named.get(), "narrow"))) {
      return named.get().report();
    }
    Optional<Payment> paid = history.books.paid();
    Optional<Payment> last = history.books.last();
    if (paid.isPresent()) {
      return "applied" + history.nameOfSuccess(paid.get());
    } else if (last.isEmpty()) {
      return "ruled_out";
    }
    return knowsReferences() && choosesToName(last.get(), "style")
        ? last.get().report()
        : denialOfAll();
  }

  private boolean choosesToName(Payment payment, String purpose) {
    return history.time.chance(purpose, 0.5) && paymentsRuledOn.add(payment.id);
  }

  private void correct(Optional<Payment> inQuestion) {
    Optional<Payment> paid = history.books.paid();
    if (effect() == Effect.NO && paid.isPresent()) {
      history.play("correct applied" + history.nameOfSuccess(paid.get()));
    } else if (effect() == Effect.YES && paid.isEmpty()) {
      String finding =
          inQuestion
              .filter(each -> knowsReferences() && history.time.chance("style", 0.6))
              .map(Payment::report)
              .orElseGet(this::denialOfAll);
      if (!history.play("correct " + finding)) {
        history.play("correct rejected");
      }
    }
  }

  private String denialOfAll() {
    return history.time.pick("style", "ruled_out", "rejected");
  }

  private boolean knowsReferences() {
    return history.application.naming() != Naming.NONE;
  }

  private boolean isUnpaid() {
    return effect() == Effect.NO && !history.row().is(WorkState.SUCCEEDED);
  }

  private boolean hasConflict() {
    return !history.scenario.answer("conflicts").equals("none");
  }

  private Effect effect() {
    return history.row().effect;
  }
}
