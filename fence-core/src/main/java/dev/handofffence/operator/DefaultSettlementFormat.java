package dev.handofffence.operator;

import static dev.handofffence.internal.statement.Mapping.defaultName;
import static dev.handofffence.internal.statement.Mapping.normalize;
import static dev.handofffence.internal.validation.Arguments.invalid;
import static dev.handofffence.internal.validation.Arguments.once;

import dev.handofffence.Amount;
import dev.handofffence.internal.statement.AmountNotation;
import dev.handofffence.internal.statement.Mapping;
import dev.handofffence.internal.statement.ReportLines;
import dev.handofffence.internal.statement.RowFilter;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** The implementation of {@link SettlementFormat}. */
record DefaultSettlementFormat(Mapping mapping) implements SettlementFormat {

  static final SettlementFormat DEFAULT = new DefaultSettlementFormat(new Mapping.Draft().build());

  private SettlementFormat with(Consumer<Mapping.Draft> change) {
    Mapping.Draft draft = mapping.toDraft();
    change.accept(draft);
    return new DefaultSettlementFormat(draft.build());
  }

  @Override
  public SettlementFormat column(Column column, String name) {
    if (normalize(name).isEmpty()) {
      throw invalid("the name of the column " + defaultName(column) + " must not be empty");
    }
    return naming(column, name);
  }

  @Override
  public SettlementFormat without(Column column) {
    return naming(column, "");
  }

  private SettlementFormat naming(Column column, String name) {
    String known = mapping.names().getOrDefault(Objects.requireNonNull(column, "column"), name);
    if (known.equals(name)) {
      return with(draft -> draft.names.put(column, name));
    } else if (column == Column.PROVIDER_KEY && !known.isEmpty() && !name.isEmpty()) {
      return with(draft -> draft.moreKeyColumns.add(name));
    }
    throw invalid(
        "the column %s is already %s%s"
            .formatted(
                defaultName(column),
                known.isEmpty() ? "left out" : "named " + known,
                column == Column.AMOUNT
                    ? ". Of two columns for debits and credits, name that of the jobs' payments amount, and the other opposite_amount"
                    : ""));
  }

  @Override
  public SettlementFormat status(String value, Status meaning) {
    Objects.requireNonNull(meaning, "meaning");
    Status known = mapping.statuses().getOrDefault(normalize(value), meaning);
    if (known != meaning) {
      throw invalid("the status \"%s\" already means %s".formatted(value, defaultName(known)));
    }
    return with(draft -> draft.statuses.put(normalize(value), meaning));
  }

  @Override
  public SettlementFormat only(String column, String value) {
    return with(draft -> draft.selected.add(RowFilter.of(column, value)));
  }

  @Override
  public SettlementFormat ignore(String column, String value) {
    return with(draft -> draft.ignored.add(RowFilter.of(column, value)));
  }

  @Override
  public SettlementFormat allApplied() {
    return with(draft -> draft.isAllApplied = true);
  }

  @Override
  public SettlementFormat trustStatuses() {
    return with(draft -> draft.trustsStatuses = true);
  }

  @Override
  public SettlementFormat continuationRows() {
    return with(draft -> draft.hasContinuationRows = true);
  }

  @Override
  public SettlementFormat unescapedQuotes() {
    return with(draft -> draft.hasUnescapedQuotes = true);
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
    AmountNotation only = once("notation of amounts", mapping.amounts(), notation);
    return with(draft -> draft.amounts = Optional.of(only));
  }

  @Override
  public SettlementFormat paymentSign(char sign) {
    if (sign != '-' && sign != '+' && sign != 'C') {
      throw invalid("the sign of payments must be -, + or C");
    }
    Character only = once("sign of payments", mapping.paymentSign(), sign);
    return with(draft -> draft.paymentSign = Optional.of(only));
  }

  @Override
  public SettlementFormat paymentDirection(String value) {
    if (value.isBlank()) {
      throw invalid("the direction of payments must not be empty");
    }
    return with(draft -> draft.paymentDirections.add(value.strip()));
  }

  @Override
  public SettlementFormat currency(String code) {
    String known = Amount.of(BigDecimal.ZERO, code).currency().getCurrencyCode();
    return with(draft -> draft.currency = Optional.of(known));
  }

  @Override
  public SettlementFormat encoding(Charset charset) {
    Objects.requireNonNull(charset, "charset");
    return with(draft -> draft.encoding = charset);
  }

  @Override
  public SettlementFile read(InputStream bytes) throws IOException {
    try {
      return ReportLines.open(mapping, bytes);
    } catch (NoClassDefFoundError e) {
      throw new IllegalStateException(
          "Reading a settlement file needs the dependency de.siegmar:fastcsv", e);
    }
  }
}
