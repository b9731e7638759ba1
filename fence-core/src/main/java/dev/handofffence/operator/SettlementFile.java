package dev.handofffence.operator;

import dev.handofffence.Amount;
import dev.handofffence.Problem;
import java.util.List;
import java.util.stream.Stream;

/** A provider's export that a {@link SettlementFormat} is reading. Not thread-safe. */
public interface SettlementFile {

  /**
   * Returns the lines for {@link SettlementAdmin#applyReport}. They can be consumed only once.
   *
   * <p>The stream throws {@link Problem#INVALID_REQUEST} with the number of a malformed line or, at
   * its end, with the statuses that have no meaning. It throws {@link java.io.UncheckedIOException}
   * if the file cannot be read. The report then changes nothing.
   *
   * @return the lines. An ignored row gives one {@linkplain SettlementLine#ignored ignored line}
   *     for its reference and one for each key in it, which a release needs. All cells of a row are
   *     added as its {@linkplain SettlementLine#otherText other text}.
   */
  Stream<SettlementLine> lines();

  /**
   * {@return the number of rows that have been ignored so far} The format leaves them out, or they
   * have neither a reference nor a key, or they are footers.
   */
  long ignored();

  /**
   * {@return for each currency, the sum of the ignored rows in the direction of payments, without
   * signs}
   */
  List<Amount> ignoredTotals();

  /** {@return for each currency, the sum of the ignored rows in the other direction} */
  List<Amount> ignoredOppositeTotals();
}
