package dev.handofffence.internal.sql;

import java.util.Locale;
import org.jooq.EnumType;

/** Converts between Java enum constants and their lowercase names in the database. */
public final class Enums {
  private Enums() {}

  public static <E extends Enum<E>> E of(Class<E> type, String text) {
    return Enum.valueOf(type, text.toUpperCase(Locale.ROOT));
  }

  public static <E extends Enum<E>> E of(Class<E> type, EnumType value) {
    return of(type, value.getLiteral());
  }

  public static String text(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
