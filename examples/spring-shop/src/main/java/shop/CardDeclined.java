package shop;

import java.io.Serial;

/** Thrown when the provider confirms that the card was not charged. */
final class CardDeclined extends Exception {

  @Serial private static final long serialVersionUID = 1L;
}
