package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.math.BigDecimal;
import java.util.Currency;
import java.util.Locale;

/** The implementation of {@link Amount}. */
record DefaultAmount(BigDecimal value, Currency currency) implements Amount {

  private static final int MAX_DIGITS = 30;

  DefaultAmount {
    value = value.stripTrailingZeros();
    if (value.scale() > MAX_DIGITS || (long) value.precision() - value.scale() > MAX_DIGITS) {
      throw Arguments.invalid(
          "an amount must have at most "
              + MAX_DIGITS
              + " digits on each side of the decimal point");
    }
    value =
        value.setScale(Math.max(value.scale(), Math.max(currency.getDefaultFractionDigits(), 0)));
  }

  static Currency currency(String code) {
    try {
      return Currency.getInstance(code.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw Arguments.invalid("currency must be an ISO 4217 code, such as EUR");
    }
  }

  static Amount ofMinorUnits(long minorUnits, Currency currency) {
    if (currency.getDefaultFractionDigits() < 0) {
      throw Arguments.invalid(currency + " has no minor unit; use Amount.of");
    }
    return new DefaultAmount(
        BigDecimal.valueOf(minorUnits, currency.getDefaultFractionDigits()), currency);
  }

  @Override
  public String toString() {
    return currency.getCurrencyCode() + " " + value.toPlainString();
  }
}
