package dev.handofffence;

import java.math.BigDecimal;
import java.util.Currency;

/**
 * An exact amount of money. A contract {@linkplain WorkContract#amount(java.util.function.Function)
 * declares} it for its jobs, so that settlement reports can be compared with it.
 *
 * <p>Immutable, and compared by value: EUR 5 equals EUR 5.00.
 */
public sealed interface Amount permits DefaultAmount {

  /**
   * Creates an amount from major units, such as euros.
   *
   * @param value at most 30 digits on each side of the decimal point; it is never rounded
   * @param currency an ISO 4217 code that {@link Currency} knows, in any letter case
   * @return the amount
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the value is out of range, or the
   *     currency is unknown
   */
  static Amount of(BigDecimal value, String currency) {
    return new DefaultAmount(value, DefaultAmount.currency(currency));
  }

  /**
   * Creates an amount from the minor units of ISO 4217, such as cents. 1500 is EUR 15.00, JPY 1500
   * or KWD 1.500. Some providers count a few currencies differently, so check their documentation.
   *
   * @param minorUnits the number of minor units
   * @param currency an ISO 4217 code that {@link Currency} knows, in any letter case
   * @return the amount
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the currency is unknown, or has no
   *     minor unit, like gold
   */
  static Amount ofMinorUnits(long minorUnits, String currency) {
    return DefaultAmount.ofMinorUnits(minorUnits, DefaultAmount.currency(currency));
  }

  /** {@return the number of major units, with at least the currency's number of decimals} */
  BigDecimal value();

  /** {@return the currency} */
  Currency currency();

  /** Returns the currency and the value, for example {@code EUR 19.99}. */
  @Override
  String toString();
}
