package dev.handofffence.internal.sql;

import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.SelectLimitStep;
import org.jooq.impl.DSL;

/** Predicates that the jOOQ DSL cannot express in the form that the planner needs. */
public final class Conditions {

  private Conditions() {}

  /**
   * Renders {@code IS TRUE}, which treats null as false. It also keeps the planner from using the
   * condition for an index lookup or a join.
   */
  public static Condition isTrue(Condition condition) {
    return DSL.condition("({0}) is true", condition);
  }

  /**
   * Like {@link #isTrue}, for a condition that is never null, such as {@code IS NULL}. PostgreSQL
   * 19 would drop the {@code IS TRUE} of such a condition, and then use it to choose an index.
   */
  public static Condition holds(Condition condition) {
    return DSL.condition("case when {0} then true else false end", condition);
  }

  /**
   * Whether a query finds a row. Unlike {@code EXISTS}, this scalar subquery is never planned as a
   * join that scans its table.
   */
  public static Condition findsRow(SelectLimitStep<Record1<Integer>> query) {
    return DSL.field(query.limit(DSL.inline(1))).isNotNull();
  }

  /** Matches if the condition is false or null. */
  public static Condition isNotTrue(Condition condition) {
    return DSL.condition("({0}) is not true", condition);
  }

  /**
   * Like {@code IN}, but evaluates the subquery once into an array, and compares {@code key} with
   * the array's elements.
   */
  public static <T> Condition inArray(Field<T> key, Select<? extends Record1<T>> keys) {
    return DSL.condition("{0} = any (array ({1}))", key, keys);
  }
}
