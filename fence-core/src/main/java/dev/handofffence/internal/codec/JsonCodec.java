package dev.handofffence.internal.codec;

import dev.handofffence.PayloadCodec;
import java.lang.reflect.Field;

/** A JSON codec with the Jackson-specific operations that {@link VerifyingCodec} needs. */
interface JsonCodec<T> extends PayloadCodec<T> {

  @Override
  default String format() {
    return PayloadCodecs.JSON;
  }

  /**
   * Makes a field accessible through Jackson, to which modular applications open their payload
   * packages.
   */
  void makeAccessible(Field field);

  /** Returns the property path of a failure, such as {@code .lines[].price}, without map keys. */
  String path(Exception failure);
}
