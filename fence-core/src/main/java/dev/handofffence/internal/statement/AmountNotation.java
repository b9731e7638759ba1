package dev.handofffence.internal.statement;

import dev.handofffence.Amount;
import java.math.BigDecimal;
import java.util.Currency;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The ways in which a settlement file can write its amounts. */
public enum AmountNotation {
  DECIMAL_POINT("a number such as 1,234.56", decimal('.', ',')),
  DECIMAL_COMMA("a number such as 1.234,56", decimal(',', '.')),
  MINOR_UNITS("a whole number of minor units, such as 123456", "(?<whole>\\d{1,18})(?<fraction>)");

  private static final int MAX_LENGTH = 60;

  // A statement marks a debit with DR, and a credit with CR.
  private static final Set<String> NEGATIVE = Set.of("-", "\u2212", "()", "DR", "DR.");
  private static final Set<String> POSITIVE = Set.of("", "+", "CR", "CR.");

  final String description;
  private final Pattern pattern;

  AmountNotation(String description, String number) {
    this.description = description;
    this.pattern =
        Pattern.compile(
            "(?<before>[^\\d.,]*)" + number + "(?<after>[^\\d.,]*|[^\\d.,]*(?i:[CD]R)\\.)");
  }

  /**
   * Thousands separators must be in their places, so that 19,99 is refused instead of being read as
   * 1999. Groups of two are Indian, as in 12,34,567.
   */
  private static String decimal(char mark, char thousands) {
    String group = "[" + thousands + "'\u2019\\h]";
    return "(?<whole>\\d+|[1-9]\\d{0,2}(?:%1$s\\d{2,3})*%1$s\\d{3}|(?=[%2$s]\\d))(?:[%2$s](?<fraction>\\d+))?(?<exponent>[Ee][+-]?\\d{1,2})?"
        .formatted(group, mark);
  }

  /** Returns the amount in a cell, or empty if the cell does not have this notation. */
  Optional<Amount> parse(String cell, Currency currency) {
    Matcher parts = pattern.matcher(cell);
    if (cell.length() > MAX_LENGTH || !parts.matches()) {
      return Optional.empty();
    }
    String sign = withoutCurrency(parts.group("before") + parts.group("after"), currency);
    boolean isNegative = NEGATIVE.contains(sign);
    if (!isNegative && !POSITIVE.contains(sign)) {
      return Optional.empty();
    }
    StringBuilder digits = new StringBuilder(isNegative ? "-0" : "0");
    parts.group("whole").chars().filter(Character::isDigit).forEach(digits::appendCodePoint);
    String code = currency.getCurrencyCode();
    if (this == MINOR_UNITS) {
      return Optional.of(Amount.ofMinorUnits(Long.parseLong(digits.toString()), code));
    } else if (parts.group("fraction") != null) {
      digits.append('.').append(parts.group("fraction"));
    }
    digits.append(Objects.requireNonNullElse(parts.group("exponent"), ""));
    return Optional.of(Amount.of(new BigDecimal(digits.toString()), code));
  }

  /** Returns the number of digits behind the decimal mark of a cell. */
  int decimals(String cell) {
    Matcher parts = pattern.matcher(cell);
    return cell.length() <= MAX_LENGTH && parts.matches() && parts.group("fraction") != null
        ? parts.group("fraction").length()
        : 0;
  }

  /** Whether a cell that was parsed has the mark CR, and not just a currency such as CRC. */
  static boolean marksCredit(String cell, Currency currency) {
    return withoutCurrency(cell, currency).contains("CR");
  }

  /** Removes spaces, and the code or symbol of the currency. Those of another one remain. */
  private static String withoutCurrency(String text, Currency currency) {
    if (text.isEmpty() || text.equals("-")) {
      return text;
    }
    String symbol = currency.getSymbol(Locale.US); // such as CA$, which Canadians write as $
    return text.replaceAll("\\h", "")
        .toUpperCase(Locale.ROOT)
        .replace(currency.getCurrencyCode(), "")
        .replace(symbol, "")
        .replace(symbol.replaceFirst("^[A-Z]+", ""), "");
  }
}
