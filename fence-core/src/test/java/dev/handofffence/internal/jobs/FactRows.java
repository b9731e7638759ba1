package dev.handofffence.internal.jobs;

import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.internal.ledger.Fact;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Creates facts as the store reads them from its rows. */
public final class FactRows {

  /** The kinds of rows. */
  public enum Kind {
    NOT_SENT,
    AMBIGUOUS,
    ACCEPTED,
    APPLIED,
    REJECTED,
    REVERSED,
    RULED_OUT,
    NOT_FOUND,
    LOST,
    LISTED,
    UNLISTED
  }

  private FactRows() {}

  /** Creates a fact that a webhook, a reconciler or an operator reports. */
  public static Fact reported(
      Kind kind,
      Fact.Source source,
      @Nullable String reference,
      @Nullable String code,
      byte @Nullable [] result) {
    return row(kind, code).toFact(Fact.Stamp.by(source), reference, result, 0);
  }

  /** Creates an attempt's report or a loss. */
  public static Fact request(Kind kind, Fact.Stamp stamp, @Nullable String reference) {
    return row(kind, null).toFact(stamp, reference, null, 0);
  }

  /** Returns a fact as it is read after it was written. */
  public static Fact readBack(Fact fact) {
    Fact read =
        StoredFact.of(fact).toFact(fact.stamp(), fact.reference(), fact.result(), fact.failover());
    return read instanceof Fact.Acknowledgment
        ? new Fact.Acknowledgment(read.stamp(), read.reference(), fact.timeout())
        : read;
  }

  private static StoredFact row(Kind kind, @Nullable String code) {
    return new StoredFact(FactKind.valueOf(kind.name().toLowerCase(Locale.ROOT)), code);
  }
}
