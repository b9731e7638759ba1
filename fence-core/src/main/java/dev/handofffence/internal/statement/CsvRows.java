package dev.handofffence.internal.statement;

import static java.util.stream.Collectors.joining;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the separator and the header of a CSV file, and reads the rows below it. */
final class CsvRows {

  private static final int MAX_HEAD_BYTES = 64 * 1024;
  private static final int MAX_FIELD_CHARS = 1_000_000;
  private static final int MAX_INVALID_TITLES = 50;
  private static final List<Character> SEPARATORS = List.of('|', '\t', ';', ',');
  private static final Pattern LINE_BREAK = Pattern.compile("[\r\n]");
  private static final String IF_UNESCAPED =
      " If the bank does not double the quotes within a cell, state that with unescapedQuotes().";

  /** Also the spaces that {@link String#strip} keeps, which come with text from a web page. */
  private static final Pattern PADDING =
      Pattern.compile("^[\\s\\p{Z}\\p{Cf}]+|(?<![\\s\\p{Z}\\p{Cf}])[\\s\\p{Z}\\p{Cf}]+$");

  private final Table table;
  private final Mapping mapping;
  private final LastLine input;
  private final Iterator<CsvRecord> records;

  private CsvRows(Table table, InputStream bytes, Mapping mapping) {
    this.table = table;
    this.mapping = mapping;
    this.input = new LastLine(bytes);
    CsvReader<CsvRecord> csv =
        reader(table.separator(), mapping).ofCsvRecord(input, mapping.encoding());
    csv.skipLines(Math.toIntExact(Math.max(0, table.header().number() - 1)));
    this.records = csv.iterator();
  }

  /**
   * Reads up to the header.
   *
   * @param headers the sets of names by which the header is recognized, the preferred one first;
   *     empty if the file has no header
   */
  static CsvRows open(InputStream bytes, Mapping mapping, List<List<String>> headers)
      throws IOException {
    byte[] head = bytes.readNBytes(MAX_HEAD_BYTES);
    List<Table> readings = new ArrayList<>();
    for (char separator : SEPARATORS) {
      readings.add(Table.withoutHeader(separator, rowsOf(head, mapping, separator)));
    }
    Table table =
        headers.isEmpty() ? Table.bestOf(readings) : find(readings, headers, mapping.encoding());
    // A pipe cannot be opened again, so the bytes that were examined are put back.
    InputStream whole = new SequenceInputStream(new ByteArrayInputStream(head), bytes);
    CsvRows rows = new CsvRows(table, whole, mapping);
    if (!headers.isEmpty()) {
      rows.next();
    }
    return rows;
  }

  private static Table find(List<Table> readings, List<List<String>> headers, Charset encoding) {
    Comparator<Table> order =
        Comparator.comparingLong((Table each) -> each.header().number())
            .thenComparingInt(each -> -each.width());
    return headers.stream()
        .flatMap(names ->
            readings.reversed().stream()
                .flatMap(each -> each.below(names).stream())
                .min(order)
                .stream())
        .findFirst()
        .orElseThrow(() -> noHeader(Table.bestOf(readings), headers.getFirst(), encoding));
  }

  private static FenceException noHeader(Table table, List<String> names, Charset encoding) {
    List<String> missing =
        table.rows().stream()
            .map(row -> Table.missing(row, names))
            .min(Comparator.comparingInt(List::size))
            .orElse(names);
    return table.refusal(
        ("The report has no header with the column %s in its first 64 KB, when read as CSV in %s."
                + " Name or number its columns with column(..), or set encoding(..)."
                + " Only CSV is read, so convert a workbook, an archive or any other format first.")
            .formatted(missing.stream().map(Table::quote).collect(joining(" and ")), encoding));
  }

  /** A title line need not be valid CSV with this separator, and the last row may be incomplete. */
  private static List<Row> rowsOf(byte[] head, Mapping mapping, char separator) throws IOException {
    List<Row> rows = new ArrayList<>();
    int skipped = 0;
    for (int failures = 0; failures < MAX_INVALID_TITLES; failures++) {
      try (CsvReader<CsvRecord> csv =
          reader(separator, mapping)
              .ofCsvRecord(new ByteArrayInputStream(head), mapping.encoding())) {
        csv.skipLines(skipped);
        for (CsvRecord record : csv) {
          rows.add(row(record, false));
          skipped = Math.toIntExact(record.getStartingLineNumber());
        }
        break;
      } catch (CsvParseException _) {
        skipped++;
      }
    }
    return rows;
  }

  /** FastCSV cannot both trim around quotes and allow text behind them. */
  @SuppressWarnings("removal") // There is no replacement, so only a mapping that needs it calls it.
  private static CsvReader.CsvReaderBuilder reader(char separator, Mapping mapping) {
    CsvReader.CsvReaderBuilder builder =
        CsvReader.builder()
            .fieldSeparator(separator)
            .detectBomHeader(true)
            .allowUnclosedQuote(false)
            .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
            .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
            .maxBufferSize(MAX_FIELD_CHARS);
    return mapping.hasUnescapedQuotes()
        ? builder.allowExtraCharsAfterClosingQuote(true)
        : builder.trimWhitespacesAroundQuotes(true);
  }

  Table table() {
    return table;
  }

  /** Returns the next row, or null at the end of the file. */
  @Nullable Row next() {
    if (!hasNext()) {
      return null;
    }
    CsvRecord record = records.next();
    // A single quote within a cell would swallow the rows below it.
    if (mapping.hasUnescapedQuotes()
        && record.getFields().stream().anyMatch(cell -> LINE_BREAK.matcher(cell).find())) {
      throw row(record, false).refusal("a quote is not closed on that line. Remove or double it");
    }
    return row(record, !hasNext() && !input.hasLineBreak);
  }

  private boolean hasNext() {
    try {
      return records.hasNext();
    } catch (CsvParseException e) {
      String cause = e.getCause() == null ? "" : ": " + e.getCause().getMessage();
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "The report is not valid CSV, or its download is incomplete. %s%s.%s Nothing was changed."
              .formatted(e.getMessage(), cause, mapping.hasUnescapedQuotes() ? "" : IF_UNESCAPED),
          e);
    }
  }

  private static Row row(CsvRecord record, boolean endsFile) {
    return new Row(
        record.getStartingLineNumber(),
        record.getFields().stream().map(CsvRows::strip).toList(),
        endsFile);
  }

  private static String strip(String cell) {
    return cell.isEmpty() || (isPlain(cell.charAt(0)) && isPlain(cell.charAt(cell.length() - 1)))
        ? cell
        : PADDING.matcher(cell).replaceAll("");
  }

  private static boolean isPlain(char c) {
    return c > ' ' && c <= '~';
  }

  /** Notes whether the bytes so far end with a line break. UTF-16 and UTF-32 pad it with zeros. */
  private static final class LastLine extends FilterInputStream {
    boolean hasLineBreak;

    LastLine(InputStream bytes) {
      super(bytes);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int count = super.read(buffer, offset, length);
      for (int i = offset + count - 1; i >= offset; i--) {
        if (buffer[i] != 0) {
          hasLineBreak = buffer[i] == '\n' || buffer[i] == '\r';
          break;
        }
      }
      return count;
    }
  }
}
