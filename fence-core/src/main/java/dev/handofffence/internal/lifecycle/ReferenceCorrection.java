package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.ledger.Lists.any;

import dev.handofffence.Effect;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Ledger;
import java.util.Optional;

/**
 * Lets an operator replace the reference of a paid job if only a settlement report has supplied it
 * (protocol section 7). A file may have been edited, or read by the wrong column, and the right one
 * would then show a second payment.
 */
final class ReferenceCorrection {

  private ReferenceCorrection() {}

  /** Returns the denial of the reference that a correction replaces, if it replaces one. */
  static Optional<Fact> denial(Ledger ledger, Fact correction) {
    if (!correction.isSuccess()
        || correction.reference() == null
        || ledger.effect() != Effect.YES) {
      return Optional.empty();
    }
    return ledger
        .reference()
        .filter(own -> !own.equals(correction.reference()))
        .filter(own ->
            !any(ledger.reports().about(own), each -> each.source() != Fact.Source.SETTLEMENT))
        .map(own ->
            Fact.outcome(Fact.Status.REJECTED, Fact.Source.OPERATOR, own, "wrong_reference", null));
  }

  /**
   * Whether a correction replaces the job's reference and leaves it paid. The new reference may be
   * that of an operation which the provider has rejected.
   */
  static boolean keepsEffect(Job job, Cause.Corrected correction) {
    return denial(job.ledger(), correction.fact()).isPresent()
        && correction.addTo(Draft.of(job, new Losses(job, correction))).ledger().effect()
            == Effect.YES;
  }
}
