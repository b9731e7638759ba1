package dev.handofffence.internal.sql;

import org.jooq.Condition;
import org.jooq.Select;
import org.jooq.impl.DSL;

/**
 * Replaces {@code DSL} methods whose signatures changed incompatibly in jOOQ 3.21, so that the same
 * JAR works with earlier and later versions.
 */
public final class JooqCompat {

  private JooqCompat() {}

  public static Condition exists(Select<?> query) {
    return DSL.condition("exists ({0})", query);
  }
}
