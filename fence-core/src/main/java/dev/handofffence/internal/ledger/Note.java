package dev.handofffence.internal.ledger;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records that something was checked or asked. The {@link Ledger} leaves notes out, except that
 * some kinds tell one of its steps how to read a report's line.
 *
 * @param amount the stored form of the amount that a settlement report has booked, if it is noted
 */
@SuppressWarnings("ArrayRecordComponent") // The array is never modified.
public record Note(
    Stamp stamp,
    Kind kind,
    @Nullable String reference,
    @Nullable String code,
    byte @Nullable [] amount)
    implements Fact {

  public Note(Stamp stamp, Kind kind, @Nullable String reference, @Nullable String code) {
    this(stamp, kind, reference, code, null);
  }

  public Note withAmount(byte @Nullable [] stored) {
    return new Note(stamp, kind, reference, code, stored);
  }

  /** What a note says. */
  public enum Kind {
    /** A settlement report lists a success of the job that was already known. */
    LISTED,
    /**
     * The successes that were added with this note come from statuses, and not from a statement.
     */
    ONLY_STATUSES,
    /** A settlement report lacks the job's success. */
    UNLISTED,
    /**
     * A replaced outcome of the operation was reported again. That may be a late copy or a new
     * event, so an operator must check it.
     */
    QUESTION,
    /** A report has no ID of the operation, whose reference is just the job's provider key. */
    WITHOUT_ID,
    /** A settlement report lists an operation that has a doubt with exactly the job's amount. */
    EXACT_AMOUNT,
    /** The job has had its effect, and so has a job that it replaces. */
    SECOND_IN_CHAIN,
    /** A settlement report lists the operation's success more than once. */
    LISTED_TWICE,
    /** A final return of the job's whole amount has arrived before any payment. */
    EARLY_RETURN,
    /** A settlement report lists the operation with another amount than the job's. */
    OTHER_AMOUNT,
    /** A settlement report brings money back, which may not be the whole of a payment. */
    OTHER_AMOUNT_RETURNED;

    /** Returns this note of a settlement report. */
    public Note about(@Nullable String reference) {
      return new Note(Stamp.by(Source.SETTLEMENT), this, reference, null);
    }

    /** Whether one of the facts is this note about an operation. */
    public boolean isAmong(List<Fact> facts, @Nullable String reference) {
      return Lists.any(facts, each -> matches(each) && Objects.equals(reference, each.reference()));
    }

    /** Whether a fact is a note of this kind. */
    public boolean matches(Fact fact) {
      return fact instanceof Note note && note.kind == this;
    }
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "Note[" + kind + ", " + stamp + "]";
  }
}
