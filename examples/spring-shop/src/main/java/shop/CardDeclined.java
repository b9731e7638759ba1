package shop;

import java.io.Serial;

/** The provider's proof that nothing was charged. */
final class CardDeclined extends Exception {

  @Serial private static final long serialVersionUID = 1L;
}
