package dev.handofffence.internal.jobs;

import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Fact.Conclusion;
import dev.handofffence.internal.ledger.Fact.Source;
import dev.handofffence.internal.ledger.Fact.Status;
import dev.handofffence.internal.ledger.Note;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The kind and the code with which a {@link Fact} is stored. This is the only translation between
 * the rows and the types.
 *
 * <p>The rows have fewer kinds than the facts have meanings, because workers of an older version
 * must be able to read them. Some codes therefore carry a meaning. They are persisted, so they must
 * not change. They are also reserved: an application's code that equals one gets a prefix.
 */
public record StoredFact(FactKind kind, @Nullable String code) {

  /** The code of an attempt that was accepted. It is the only one that is not reserved. */
  public static final String PENDING = "pending";

  /** The code of an attempt that was accepted after it had made several requests. */
  public static final String PENDING_AFTER_REPEAT = "pending_after_repeat";

  /** The code of an idempotent attempt that has succeeded after it had made several requests. */
  public static final String APPLIED_AFTER_REPEAT = "applied_after_repeat";

  /** The code of the note that a settlement report brings money back. */
  public static final String RETURNED_AMOUNT = "report_returns_another_amount";

  private static final String RELEASED = "released";
  private static final String SECOND_IN_CHAIN = "second_in_chain";

  /** The codes of an attempt whose claim the store has ended without its worker. */
  private static final Set<String> ASSUMED = Set.of("lease_expired", "disable_scope");

  /** The codes of an attempt that the library has kept from calling. */
  private static final Pattern STOPPED =
      Pattern.compile(
          "DUR\\d+|canceled_by_worker|send_time_limit_passed|account_changed_since_claim"
              + "|scope_unavailable");

  private static final Map<Note.Kind, String> NOTE_CODES =
      Map.of(
          Note.Kind.ONLY_STATUSES, "by_status_report",
          Note.Kind.EARLY_RETURN, "return_precedes_payment",
          Note.Kind.WITHOUT_ID, "report_has_no_id",
          Note.Kind.EXACT_AMOUNT, "report_has_the_amount",
          Note.Kind.LISTED_TWICE, "report_lists_it_twice",
          Note.Kind.OTHER_AMOUNT, "report_has_another_amount",
          Note.Kind.OTHER_AMOUNT_RETURNED, RETURNED_AMOUNT);

  /** Returns how a fact is stored. */
  public static StoredFact of(Fact fact) {
    if (Note.Kind.SECOND_IN_CHAIN.matches(fact)) {
      return new StoredFact(kindOf(fact), SECOND_IN_CHAIN);
    }
    String code =
        fact instanceof Note note ? NOTE_CODES.getOrDefault(note.kind(), fact.code()) : fact.code();
    return new StoredFact(kindOf(fact), fact.is(Conclusion.RELEASED) ? RELEASED : code);
  }

  private static FactKind kindOf(Fact fact) {
    return switch (fact) {
      case Fact.NotSent _ -> FactKind.not_sent;
      case Fact.Unanswered _ -> FactKind.ambiguous;
      case Fact.Outcome outcome ->
          switch (outcome.status()) {
            case ACCEPTED -> FactKind.accepted;
            case APPLIED -> FactKind.applied;
            case REJECTED -> FactKind.rejected;
            case REVERSED -> FactKind.reversed;
          };
      case Fact.Doubt _ -> FactKind.rejected;
      case Fact.NegativeLookup lookup ->
          switch (lookup.conclusion()) {
            case RULED_OUT, RELEASED -> FactKind.ruled_out;
            case REJECTED -> FactKind.rejected;
            case NOT_FOUND -> FactKind.not_found;
          };
      case Fact.Loss _ -> FactKind.lost;
      case Fact.Acknowledgment _ -> FactKind.accepted;
      case Note note -> note.kind() == Note.Kind.UNLISTED ? FactKind.unlisted : FactKind.listed;
    };
  }

  /**
   * Returns the fact that a row means, given its other columns.
   *
   * @param failover 0 unless the row is a loss
   */
  Fact toFact(
      Fact.Stamp stamp, @Nullable String reference, byte @Nullable [] result, int failover) {
    boolean isOfAttempt = stamp.source() == Source.WORKER || stamp.source() == Source.LOST_ATTEMPT;
    boolean isRepeat = isOfAttempt && meansRepeat(code);
    return switch (kind) {
      case not_sent -> new Fact.NotSent(stamp, code, meansStopped(code));
      case ambiguous ->
          new Fact.Unanswered(
              stamp,
              code,
              code != null && ASSUMED.contains(code),
              isRepeat,
              PENDING.equals(code) || PENDING_AFTER_REPEAT.equals(code));
      case accepted ->
          stamp.source() == Source.STORE
              ? new Fact.Acknowledgment(stamp, reference, null)
              : new Fact.Outcome(stamp, Status.ACCEPTED, reference, code, result, isRepeat);
      case applied -> new Fact.Outcome(stamp, Status.APPLIED, reference, code, result, isRepeat);
      case rejected -> {
        if (reference == null && !isOfAttempt) {
          yield new Fact.NegativeLookup(stamp, Conclusion.REJECTED, code);
        }
        yield reference != null
                && stamp.source() == Source.SETTLEMENT
                && Fact.Doubt.CODE.equals(code)
            ? new Fact.Doubt(stamp, reference)
            : new Fact.Outcome(stamp, Status.REJECTED, reference, code, result, isRepeat);
      }
      case reversed -> new Fact.Outcome(stamp, Status.REVERSED, reference, code, result, false);
      case ruled_out ->
          RELEASED.equals(code)
              ? new Fact.NegativeLookup(stamp, Conclusion.RELEASED, null)
              : new Fact.NegativeLookup(stamp, Conclusion.RULED_OUT, code);
      case not_found -> new Fact.NegativeLookup(stamp, Conclusion.NOT_FOUND, code);
      case lost -> new Fact.Loss(stamp, failover);
      case listed -> listed(stamp, reference);
      case unlisted -> new Note(stamp, Note.Kind.UNLISTED, reference, code);
    };
  }

  private Note listed(Fact.Stamp stamp, @Nullable String reference) {
    if (stamp.source() == Source.STORE && SECOND_IN_CHAIN.equals(code)) {
      return new Note(stamp, Note.Kind.SECOND_IN_CHAIN, null, null);
    }
    for (Map.Entry<Note.Kind, String> coded : NOTE_CODES.entrySet()) {
      if (stamp.source() == Source.SETTLEMENT && coded.getValue().equals(code)) {
        return new Note(stamp, coded.getKey(), reference, null);
      }
    }
    return new Note(
        stamp, reference == null ? Note.Kind.LISTED : Note.Kind.QUESTION, reference, code);
  }

  /** Whether an attempt's code says that the library has kept it from calling. */
  public static boolean meansStopped(@Nullable String code) {
    return code != null && STOPPED.matcher(code).matches();
  }

  /** Whether an attempt's code says that its client has repeated its request. */
  public static boolean meansRepeat(@Nullable String code) {
    return PENDING_AFTER_REPEAT.equals(code) || APPLIED_AFTER_REPEAT.equals(code);
  }

  /**
   * Returns the code to record for an executor's exit, so that it cannot imitate the library's.
   *
   * @param mayPassAsStopped whether a code that {@link #meansStopped} is true or has no meaning
   */
  public static String unreserved(String code, boolean mayPassAsStopped) {
    boolean isReserved =
        ASSUMED.contains(code) || meansRepeat(code) || (!mayPassAsStopped && meansStopped(code));
    return isReserved ? "application_" + code : code;
  }
}
