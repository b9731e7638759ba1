package dev.handofffence.operator;

import dev.handofffence.Problem;
import java.util.stream.Stream;

/** A provider's export that a {@link SettlementFormat} is reading. Not thread-safe. */
public interface SettlementFile {

  /**
   * Returns the lines for {@link SettlementAdmin#applyReport}. They can be consumed only once.
   *
   * <p>The stream throws {@link Problem#INVALID_REQUEST} with the number of a malformed line or, at
   * its end, with the statuses that have no meaning or a column that must be mapped. It throws
   * {@link java.io.UncheckedIOException} if the file cannot be read. The report then changes
   * nothing.
   *
   * @return the lines. An ignored row gives one {@linkplain SettlementLine#ignored ignored line}
   *     for its reference and one for each key in it, which a release needs.
   */
  Stream<SettlementLine> lines();

  /** {@return the number of lines that have been ignored so far because of their status} */
  long ignored();
}
