package dev.handofffence.operator;

import static dev.handofffence.internal.validation.Arguments.invalid;
import static dev.handofffence.internal.validation.Arguments.once;

import dev.handofffence.Amount;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The implementation of {@link SettlementFormat}.
 *
 * @param names the columns that were given a name
 * @param statuses the values that were given a meaning, {@linkplain #normalize normalized}
 * @param amounts empty if amounts are not read
 */
record DefaultSettlementFormat(
    Map<Column, String> names,
    Map<String, Status> statuses,
    boolean isAllApplied,
    boolean trustsStatuses,
    Optional<AmountNotation> amounts,
    Optional<Character> paymentSign,
    Optional<String> paymentDirection,
    Optional<String> currency,
    Charset encoding)
    implements SettlementFormat {

  static final SettlementFormat DEFAULT =
      new DefaultSettlementFormat(
          Map.of(),
          Map.of(),
          false,
          false,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          StandardCharsets.UTF_8);

  private static final Pattern INSIGNIFICANT = Pattern.compile("[\\s\\p{Z}\\p{Cf}_-]");

  /** Returns the form in which column names and statuses are compared. */
  static String normalize(String text) {
    return INSIGNIFICANT
        .matcher(Normalizer.normalize(text, Normalizer.Form.NFC))
        .replaceAll("")
        .toLowerCase(Locale.ROOT);
  }

  @Override
  public SettlementFormat column(Column column, String name) {
    String known = names.get(column);
    if (normalize(name).isEmpty()) {
      throw invalid("the name of the column " + defaultName(column) + " must not be empty");
    } else if (name.equals(known)) {
      return this;
    } else if (known != null && column == Column.AMOUNT) {
      throw invalid(
          "the column amount is already named %s. Of two columns for debits and credits, name that of the jobs' payments amount, and the other opposite_amount"
              .formatted(known));
    } else if (known != null) {
      throw invalid("the column %s is already named %s".formatted(defaultName(column), known));
    }
    Map<Column, String> changed = new EnumMap<>(Column.class);
    changed.putAll(names);
    changed.put(column, name);
    return new DefaultSettlementFormat(
        changed,
        statuses,
        isAllApplied,
        trustsStatuses,
        amounts,
        paymentSign,
        paymentDirection,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat status(String value, Status meaning) {
    Map<String, Status> changed = new HashMap<>(statuses);
    Status known = changed.put(normalize(value), Objects.requireNonNull(meaning, "meaning"));
    if (known != null && known != meaning) {
      throw invalid("the status \"%s\" already means %s".formatted(value, defaultName(known)));
    }
    return new DefaultSettlementFormat(
        names,
        changed,
        isAllApplied,
        trustsStatuses,
        amounts,
        paymentSign,
        paymentDirection,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat allApplied() {
    return new DefaultSettlementFormat(
        names,
        statuses,
        true,
        trustsStatuses,
        amounts,
        paymentSign,
        paymentDirection,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat trustStatuses() {
    return new DefaultSettlementFormat(
        names,
        statuses,
        isAllApplied,
        true,
        amounts,
        paymentSign,
        paymentDirection,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat decimalMark(char mark) {
    if (mark != '.' && mark != ',') {
      throw invalid("the decimal mark must be a period or a comma");
    }
    return reading(mark == '.' ? AmountNotation.DECIMAL_POINT : AmountNotation.DECIMAL_COMMA);
  }

  @Override
  public SettlementFormat minorUnits() {
    return reading(AmountNotation.MINOR_UNITS);
  }

  private SettlementFormat reading(AmountNotation notation) {
    Optional<AmountNotation> only = Optional.of(once("notation of amounts", amounts, notation));
    return new DefaultSettlementFormat(
        names,
        statuses,
        isAllApplied,
        trustsStatuses,
        only,
        paymentSign,
        paymentDirection,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat paymentSign(char sign) {
    if (sign != '-' && sign != '+' && sign != 'C') {
      throw invalid("the sign of payments must be -, + or C");
    }
    Optional<Character> only = Optional.of(once("sign of payments", paymentSign, sign));
    return new DefaultSettlementFormat(
        names,
        statuses,
        isAllApplied,
        trustsStatuses,
        amounts,
        only,
        paymentDirection,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat paymentDirection(String value) {
    if (value.isBlank()) {
      throw invalid("the direction of payments must not be empty");
    }
    Optional<String> only =
        Optional.of(once("direction of payments", paymentDirection, value.strip()));
    return new DefaultSettlementFormat(
        names,
        statuses,
        isAllApplied,
        trustsStatuses,
        amounts,
        paymentSign,
        only,
        currency,
        encoding);
  }

  @Override
  public SettlementFormat currency(String code) {
    String known = Amount.of(BigDecimal.ZERO, code).currency().getCurrencyCode();
    return new DefaultSettlementFormat(
        names,
        statuses,
        isAllApplied,
        trustsStatuses,
        amounts,
        paymentSign,
        paymentDirection,
        Optional.of(known),
        encoding);
  }

  @Override
  public SettlementFormat encoding(Charset charset) {
    Objects.requireNonNull(charset, "charset");
    return new DefaultSettlementFormat(
        names,
        statuses,
        isAllApplied,
        trustsStatuses,
        amounts,
        paymentSign,
        paymentDirection,
        currency,
        charset);
  }

  @Override
  public SettlementFile read(InputStream bytes) throws IOException {
    if (names.containsKey(Column.DIRECTION) && paymentDirection.isEmpty()) {
      throw invalid("to read the direction, give that of the jobs' payments (--payment-direction)");
    } else if (amounts.isEmpty()
        && (names.containsKey(Column.AMOUNT)
            || names.containsKey(Column.CURRENCY)
            || names.containsKey(Column.OPPOSITE_AMOUNT)
            || paymentSign.isPresent()
            || currency.isPresent())) {
      throw invalid(
          "to read amounts, declare their decimal mark (--decimal-mark), or that they are in minor units (--minor-units)");
    }
    try {
      return new ReportLines(this, CsvRows.open(bytes, encoding, requiredNames()));
    } catch (NoClassDefFoundError e) {
      throw new IllegalStateException(
          "Reading a settlement file needs the dependency de.siegmar:fastcsv", e);
    }
  }

  /** Returns the name under which a column is looked for. */
  String nameOf(Column column) {
    return names.getOrDefault(column, defaultName(column));
  }

  /** Returns the names by which the header is recognized. */
  private List<String> requiredNames() {
    return Stream.of(Column.values())
        .filter(column -> column == Column.REFERENCE || names.containsKey(column))
        .map(this::nameOf)
        .distinct()
        .toList();
  }

  static String defaultName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
