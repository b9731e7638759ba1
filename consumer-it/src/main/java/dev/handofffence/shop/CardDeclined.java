package dev.handofffence.shop;

/** The provider declined the card and charged nothing. */
public final class CardDeclined extends Exception {

  private static final long serialVersionUID = 1L;
}
