package dev.handofffence.operator;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;

/**
 * Says how to read a provider's CSV export as it was downloaded. Immutable; usually declared as a
 * constant.
 *
 * <pre>{@code
 * static final SettlementFormat BANK =
 *     SettlementFormat.csv()
 *         .column(Column.REFERENCE, "Bank reference")
 *         .column(Column.PROVIDER_KEY, "End-to-end ID")
 *         .column(Column.STATUS, "Info")
 *         .status("Booked", Status.APPLIED)
 *         .decimalMark(',')
 *         .paymentSign('-');
 * }</pre>
 *
 * <p>The separator can be a comma, a semicolon, a tab or a vertical bar. The header is the first
 * line that has all named columns, and the reference or the provider key. Lines above it and empty
 * lines are skipped. Column names, statuses and the values that select rows are compared without
 * letter case, spaces, hyphens and underscores.
 *
 * <p>Nothing is concluded from a column that the format does not read. A file that has one is
 * refused unless the format declares two things:
 *
 * <ul>
 *   <li>Which lines have failed: a {@linkplain Column#STATUS status}, or {@link #allApplied}.
 *   <li>Which lines are credits: {@link #paymentSign}, {@link #paymentDirection}, {@link
 *       Column#OPPOSITE_AMOUNT}, or {@link #trustStatuses}.
 * </ul>
 *
 * <p>A row with neither a reference nor a key is {@linkplain SettlementFile#ignored ignored}. So is
 * a footer, which has no key, and lacks its status or amount. A refusal of the format shows the
 * file's columns with a few of their values, which may be personal data.
 */
public sealed interface SettlementFormat permits DefaultSettlementFormat {

  /** What a column holds. Unless it is given another name, it has the name of its constant. */
  enum Column {
    /** The provider's ID of the operation. A file needs this column or the provider key. */
    REFERENCE,
    /** The key that was sent, alone or {@linkplain SettlementLine#providerKeyIn within a text}. */
    PROVIDER_KEY,
    /** What became of the operation. */
    STATUS,
    /** The reason for a rejection or a reversal. */
    CODE,
    /**
     * The {@linkplain SettlementLine#amount(dev.handofffence.Amount) amount} of a payment. An
     * applied or reversed line must have one.
     */
    AMOUNT,
    /**
     * In a file with one column for debits and one for credits, the one that is not {@link
     * #AMOUNT}. An applied or pending line with an amount here is {@link SettlementLine#opposite}.
     */
    OPPOSITE_AMOUNT,
    /** Whether the line is a debit or a credit. See {@link SettlementFormat#paymentDirection}. */
    DIRECTION,
    /** The ISO 4217 code of the amount's currency. */
    CURRENCY,
    /** The provider's {@linkplain SettlementLine#lineId(String) ID of the line} itself. */
    LINE_ID,
    /**
     * The {@linkplain SettlementLine#originalAmount(dev.handofffence.Amount) amount before a
     * conversion}, which may be empty. It is read only if it is named.
     */
    ORIGINAL_AMOUNT,
    /** The currency of {@link #ORIGINAL_AMOUNT}. It is read only if it is named. */
    ORIGINAL_CURRENCY
  }

  /** What a status means. Unless it is given another meaning, the name of a constant means it. */
  enum Status {
    /** The line is {@link SettlementLine#applied}. */
    APPLIED,
    /** The line is {@link SettlementLine#pending}. */
    PENDING,
    /** The line is {@link SettlementLine#rejected}. */
    REJECTED,
    /** The line is {@link SettlementLine#reversed}. */
    REVERSED,
    /** The line is {@link SettlementLine#ignored}. This meaning must always be given. */
    IGNORE
  }

  /** {@return the format of a UTF-8 file with the default names, whose amounts are not read} */
  static SettlementFormat csv() {
    return DefaultSettlementFormat.DEFAULT;
  }

  /**
   * Names a column, which the file must then have. {@link Column#PROVIDER_KEY} can be given several
   * columns, whose cells are then read as one text, in the order of the calls.
   *
   * @param column what the column holds
   * @param name its name in the header, or its number, counted from 1. A format that has only
   *     numbers, including one for the reference or the provider key, reads a file without a
   *     header.
   * @return a copy with this column
   * @throws FenceException {@link Problem#INVALID_REQUEST} if any other column already has a name
   */
  @CheckReturnValue
  SettlementFormat column(Column column, String name);

  /**
   * States that the file lacks a column, even if its header has that name. A bank may call the
   * remittance text "Reference", for example.
   *
   * @param column what no column holds
   * @return a copy that does not read this column
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the column already has a name
   */
  @CheckReturnValue
  SettlementFormat without(Column column);

  /**
   * Ignores the rows that have a value in a column, whatever their status. A key in such a row
   * still stops the {@linkplain SettlementAdmin#release release} of its job.
   *
   * @param column the name or number of any column, which the file must then have
   * @param value the whole cell, in which an asterisk stands for any text
   * @return a copy that also ignores these rows
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the name is empty
   */
  @CheckReturnValue
  SettlementFormat ignore(String column, String value);

  /**
   * {@linkplain #ignore Ignores} the rows that lack a value in a column. After several calls, a row
   * needs one of the given values in each of the given columns.
   *
   * @param column the name or number of any column, which the file must then have
   * @param value the whole cell, in which an asterisk stands for any text
   * @return a copy that selects these rows
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the name is empty
   */
  @CheckReturnValue
  SettlementFormat only(String column, String value);

  /**
   * Gives a value of the status column its meaning.
   *
   * @param value the value in the file, which may be empty
   * @param meaning its meaning
   * @return a copy with this status
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the value already has another meaning
   */
  @CheckReturnValue
  SettlementFormat status(String value, Status meaning);

  /**
   * States that a file without a status column lists only applied operations. A file with other
   * columns is refused without this statement, because one of them may mark a payment as failed.
   *
   * @return a copy with this statement
   */
  @CheckReturnValue
  SettlementFormat allApplied();

  /**
   * States that the file has no credits, so that every applied or pending line is a payment. If
   * amounts are not read, it also states that every reversed line undoes its whole payment. <b>If
   * this is false, money that came back counts as paid.</b> It is never true of an account
   * statement.
   *
   * @return a copy with this statement
   */
  @CheckReturnValue
  SettlementFormat trustStatuses();

  /**
   * States that the text with the provider key goes on in the rows below a booking. Such a row has
   * text only in the key's columns, and its first cell is empty. A booking can have 100 of them.
   *
   * @return a copy that adds each such row to the one above it
   */
  @CheckReturnValue
  SettlementFormat continuationRows();

  /**
   * States that the file does not double the quotes within a quoted cell. A cell can then have no
   * line break, and no space before its first quote.
   *
   * @return a copy that reads such cells
   */
  @CheckReturnValue
  SettlementFormat unescapedQuotes();

  /**
   * Reads the amounts in major units, such as euros. They may have a sign, thousands separators and
   * the currency's code or symbol. The mark DR counts as a minus, and CR as a plus.
   *
   * @param mark a period or a comma
   * @return a copy that reads amounts
   * @throws FenceException {@link Problem#INVALID_REQUEST} for any other character, or if the
   *     format already reads amounts in another way
   */
  @CheckReturnValue
  SettlementFormat decimalMark(char mark);

  /**
   * Reads the amounts as whole numbers of {@linkplain dev.handofffence.Amount#ofMinorUnits minor
   * units}, such as cents.
   *
   * @return a copy that reads amounts
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the format has a decimal mark
   */
  @CheckReturnValue
  SettlementFormat minorUnits();

  /**
   * Says which sign the jobs' payments have in the amount column. An applied or pending line with
   * the other sign, or with zero, is {@link SettlementLine#opposite}. Without this statement, a
   * file is refused if such a line has a sign.
   *
   * @param sign a minus, which includes amounts that are marked DR; a plus, which includes amounts
   *     without a sign; or {@code C} for amounts that are marked CR. A plus refuses that mark,
   *     because a card's statement uses it for returns.
   * @return a copy with this sign
   * @throws FenceException {@link Problem#INVALID_REQUEST} for any other character, or if the
   *     format already has another sign
   */
  @CheckReturnValue
  SettlementFormat paymentSign(char sign);

  /**
   * Says which value the jobs' payments have in the {@linkplain Column#DIRECTION direction column}.
   * An applied or pending line with another value is {@link SettlementLine#opposite}, and one
   * without a value is refused. Call this once for each value of the payments.
   *
   * @param value such as {@code D}; letter case makes no difference
   * @return a copy that reads the direction
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the value is empty
   */
  @CheckReturnValue
  SettlementFormat paymentDirection(String value);

  /**
   * Sets the currency of all amounts, for a file without a currency column.
   *
   * @param code an ISO 4217 code
   * @return a copy with this currency
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the code is unknown
   */
  @CheckReturnValue
  SettlementFormat currency(String code);

  /**
   * Sets the encoding of a file without a byte order mark. It matters only in the columns that are
   * used. Default: UTF-8.
   *
   * @param charset the encoding
   * @return a copy with this encoding
   */
  @CheckReturnValue
  SettlementFormat encoding(Charset charset);

  /**
   * Reads the header of a file, which must end within its first 64 KB. The lines are read later, as
   * they are consumed. This needs the optional dependency {@code de.siegmar:fastcsv}, 4.4 or later.
   *
   * @param bytes the file; the caller closes the stream after the lines have been consumed
   * @return the file's lines
   * @throws IOException if the stream cannot be read
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the format is incomplete, or the
   *     header does not fit it
   * @throws IllegalStateException if FastCSV is missing
   */
  SettlementFile read(InputStream bytes) throws IOException;
}
