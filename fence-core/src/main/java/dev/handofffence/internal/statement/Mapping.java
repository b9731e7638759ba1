package dev.handofffence.internal.statement;

import dev.handofffence.operator.SettlementFormat.Column;
import dev.handofffence.operator.SettlementFormat.Status;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The settings of a {@code SettlementFormat}.
 *
 * @param names the columns that were given a name, which is empty for one that the file lacks
 * @param moreKeyColumns the columns in which the text with the provider key goes on
 * @param statuses the values that were given a meaning, {@linkplain #normalize normalized}
 * @param amounts empty if amounts are not read
 */
public record Mapping(
    Map<Column, String> names,
    Set<String> moreKeyColumns,
    Map<String, Status> statuses,
    Set<RowFilter> selected,
    Set<RowFilter> ignored,
    boolean isAllApplied,
    boolean trustsStatuses,
    boolean hasContinuationRows,
    boolean hasUnescapedQuotes,
    Optional<AmountNotation> amounts,
    Optional<Character> paymentSign,
    Set<String> paymentDirections,
    Optional<String> currency,
    Charset encoding) {

  private static final Pattern INSIGNIFICANT = Pattern.compile("[\\s\\p{Z}\\p{Cf}_-]");

  /** Returns the form in which column names, statuses and the values of filters are compared. */
  public static String normalize(String text) {
    return INSIGNIFICANT
        .matcher(Normalizer.normalize(text, Normalizer.Form.NFC))
        .replaceAll("")
        .toLowerCase(Locale.ROOT);
  }

  public static String defaultName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  /** Whether a column was given a name, so that the file must have it. */
  boolean requires(Column column) {
    return !names.getOrDefault(column, "").isEmpty();
  }

  /** Whether the mapping says how a payment differs from a credit, or that there is no credit. */
  boolean declaresDirection() {
    return trustsStatuses
        || paymentSign.isPresent()
        || !paymentDirections.isEmpty()
        || requires(Column.OPPOSITE_AMOUNT);
  }

  public Draft toDraft() {
    Draft draft = new Draft();
    draft.names.putAll(names);
    draft.moreKeyColumns.addAll(moreKeyColumns);
    draft.statuses.putAll(statuses);
    draft.selected.addAll(selected);
    draft.ignored.addAll(ignored);
    draft.isAllApplied = isAllApplied;
    draft.trustsStatuses = trustsStatuses;
    draft.hasContinuationRows = hasContinuationRows;
    draft.hasUnescapedQuotes = hasUnescapedQuotes;
    draft.amounts = amounts;
    draft.paymentSign = paymentSign;
    draft.paymentDirections.addAll(paymentDirections);
    draft.currency = currency;
    draft.encoding = encoding;
    return draft;
  }

  /** A copy that can be changed until it is built. A new one has the default settings. */
  public static final class Draft {
    public final Map<Column, String> names = new EnumMap<>(Column.class);
    public final Set<String> moreKeyColumns = new LinkedHashSet<>();
    public final Map<String, Status> statuses = new HashMap<>();
    public final Set<RowFilter> selected = new LinkedHashSet<>();
    public final Set<RowFilter> ignored = new LinkedHashSet<>();
    public boolean isAllApplied;
    public boolean trustsStatuses;
    public boolean hasContinuationRows;
    public boolean hasUnescapedQuotes;
    public Optional<AmountNotation> amounts = Optional.empty();
    public Optional<Character> paymentSign = Optional.empty();
    public final Set<String> paymentDirections = new LinkedHashSet<>();
    public Optional<String> currency = Optional.empty();
    public Charset encoding = StandardCharsets.UTF_8;

    public Mapping build() {
      return new Mapping(
          names,
          moreKeyColumns,
          statuses,
          selected,
          ignored,
          isAllApplied,
          trustsStatuses,
          hasContinuationRows,
          hasUnescapedQuotes,
          amounts,
          paymentSign,
          paymentDirections,
          currency,
          encoding);
    }
  }
}
