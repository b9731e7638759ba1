package dev.handofffence.operator;

import static dev.handofffence.operator.DefaultSettlementFormat.normalize;
import static java.util.stream.Collectors.joining;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.io.ByteArrayInputStream;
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

/** Finds the header of a CSV file, and reads the rows below it. */
final class CsvRows {

  private static final int MAX_HEAD_BYTES = 64 * 1024;
  private static final int MAX_FIELD_CHARS = 1_000_000;
  private static final int MAX_INVALID_TITLES = 50;
  private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

  /** Also the spaces that {@link String#strip} keeps, which come with text from a web page. */
  private static final Pattern PADDING =
      Pattern.compile("^[\\s\\p{Z}\\p{Cf}]+|(?<![\\s\\p{Z}\\p{Cf}])[\\s\\p{Z}\\p{Cf}]+$");

  /** A row, whose cells have no surrounding spaces. */
  record Row(long number, List<String> cells) {}

  /** A row that may be the header if the file has this separator. */
  private record Candidate(char separator, Row row, List<String> missing) {}

  private final Row header;
  private final Iterator<CsvRecord> records;

  private CsvRows(Row header, Iterator<CsvRecord> records) {
    this.header = header;
    this.records = records;
  }

  /** Reads up to the first row that has all of the given names. */
  static CsvRows open(InputStream bytes, Charset encoding, List<String> names) throws IOException {
    byte[] head = bytes.readNBytes(MAX_HEAD_BYTES);
    List<Candidate> candidates = new ArrayList<>();
    for (char separator : SEPARATORS) {
      addCandidates(head, encoding, separator, names, candidates);
    }
    Candidate best =
        candidates.stream()
            .min(
                Comparator.comparingInt((Candidate each) -> each.missing.size())
                    .thenComparingLong(each -> each.row.number)
                    .thenComparingInt(each -> -each.row.cells.size()))
            .orElse(null);
    if (best == null || !best.missing.isEmpty()) {
      throw noHeader(best == null ? names : best.missing, encoding);
    }
    // A pipe cannot be opened again, so the bytes that were examined are put back.
    InputStream whole = new SequenceInputStream(new ByteArrayInputStream(head), bytes);
    CsvReader<CsvRecord> csv = reader(best.separator).ofCsvRecord(whole, encoding);
    csv.skipLines(Math.toIntExact(best.row.number - 1));
    CsvRows rows = new CsvRows(best.row, csv.iterator());
    rows.next();
    return rows;
  }

  /** Adds the rows up to the header. A title line need not be valid CSV with this separator. */
  private static void addCandidates(
      byte[] head, Charset encoding, char separator, List<String> names, List<Candidate> candidates)
      throws IOException {
    int skipped = 0;
    for (int failures = 0; failures < MAX_INVALID_TITLES; failures++) {
      try (CsvReader<CsvRecord> csv =
          reader(separator).ofCsvRecord(new ByteArrayInputStream(head), encoding)) {
        csv.skipLines(skipped);
        for (CsvRecord record : csv) {
          Row row = row(record);
          skipped = Math.toIntExact(row.number);
          List<String> cells = row.cells.stream().map(each -> normalize(each)).toList();
          List<String> missing =
              names.stream().filter(name -> !cells.contains(normalize(name))).toList();
          candidates.add(new Candidate(separator, row, missing));
          if (missing.isEmpty()) {
            return;
          }
        }
        return;
      } catch (CsvParseException e) {
        skipped++;
      }
    }
  }

  private static CsvReader.CsvReaderBuilder reader(char separator) {
    return CsvReader.builder()
        .fieldSeparator(separator)
        .detectBomHeader(true)
        .trimWhitespacesAroundQuotes(true)
        .allowUnclosedQuote(false)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .maxBufferSize(MAX_FIELD_CHARS);
  }

  private static FenceException noHeader(List<String> missing, Charset encoding) {
    return new FenceException(
        Problem.INVALID_REQUEST,
        ("The report has no header with the column %s in its first 64 KB, when read as CSV in %s."
                + " Name its columns (--column) or its encoding (--encoding)."
                + " Save a workbook as CSV, and unpack an archive. Nothing was changed.")
            .formatted(
                missing.stream().map(name -> '"' + name + '"').collect(joining(" and ")),
                encoding));
  }

  Row header() {
    return header;
  }

  /** Returns the next row, or null at the end of the file. */
  @Nullable Row next() {
    try {
      return records.hasNext() ? row(records.next()) : null;
    } catch (CsvParseException e) {
      String cause = e.getCause() == null ? "" : ": " + e.getCause().getMessage();
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "The report is not valid CSV, or its download is incomplete. %s%s. Nothing was changed."
              .formatted(e.getMessage(), cause),
          e);
    }
  }

  private static Row row(CsvRecord record) {
    return new Row(
        record.getStartingLineNumber(), record.getFields().stream().map(CsvRows::strip).toList());
  }

  private static String strip(String cell) {
    return cell.isEmpty() || (isPlain(cell.charAt(0)) && isPlain(cell.charAt(cell.length() - 1)))
        ? cell
        : PADDING.matcher(cell).replaceAll("");
  }

  private static boolean isPlain(char c) {
    return c > ' ' && c <= '~';
  }
}
