package dev.handofffence.internal.ledger;

import org.jspecify.annotations.Nullable;

/**
 * Records that something was checked or asked. The {@link Ledger} leaves notes out, so they never
 * change the effect.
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
    /** A settlement report lists the operation's success more than once. */
    LISTED_TWICE,
    /** A settlement report lists the operation with another amount than the job's. */
    OTHER_AMOUNT,
    /** A settlement report brings money back, which may not be the whole of a payment. */
    OTHER_AMOUNT_RETURNED;

    /** Returns this note of a settlement report. */
    public Note about(@Nullable String reference) {
      return new Note(Stamp.by(Source.SETTLEMENT), this, reference, null);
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
