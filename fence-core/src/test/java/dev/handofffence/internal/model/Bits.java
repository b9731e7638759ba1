package dev.handofffence.internal.model;

import org.jspecify.annotations.Nullable;

/** Packs and unpacks small values in a word. One visitor method serves both directions. */
@SuppressWarnings("EnumOrdinal") // ordinals are never persisted
final class Bits {

  private long word;
  private boolean packs;
  private int at;

  Bits pack() {
    return begin(0, true);
  }

  Bits unpack(long packed) {
    return begin(packed, false);
  }

  private Bits begin(long from, boolean toPack) {
    word = from;
    packs = toPack;
    at = 0;
    return this;
  }

  long packed() {
    return word;
  }

  /** Returns the argument when packing and the stored value when unpacking. */
  int number(int value, int bits) {
    int shift = at;
    at += bits;
    if (!packs) {
      return (int) (word >>> shift) & ((1 << bits) - 1);
    }
    if (value >>> bits != 0 || at > Long.SIZE) {
      throw new IllegalStateException(value + " does not fit into " + bits + " bits");
    }
    word |= (long) value << shift;
    return value;
  }

  boolean flag(boolean value) {
    return number(value ? 1 : 0, 1) == 1;
  }

  <E extends Enum<E>> E constant(E value, E[] all, int bits) {
    return all[number(value.ordinal(), bits)];
  }

  <E extends Enum<E>> @Nullable E optional(@Nullable E value, E[] all, int bits) {
    int packed = number(value == null ? 0 : value.ordinal() + 1, bits);
    return packed == 0 ? null : all[packed - 1];
  }
}
