package dev.handofffence.internal.sql;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jooq.Field;
import org.jooq.Parameter;
import org.jooq.Routine;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Builds a call of a SQL function that returns {@code void}. jOOQ generates no {@code Field} for
 * such functions.
 */
public final class FunctionCall {

  private final Routine<Void> function;
  private final Map<Parameter<?>, Field<?>> arguments = new HashMap<>();

  public FunctionCall(Routine<Void> function) {
    this.function = function;
  }

  public <T> FunctionCall set(Parameter<T> parameter, Field<T> argument) {
    arguments.put(parameter, argument);
    return this;
  }

  /**
   * Returns the call, with the arguments in the order of the function's declaration.
   *
   * @throws IllegalStateException if a parameter is missing or does not belong to the function
   */
  public Field<Object> build() {
    if (!arguments.keySet().equals(Set.copyOf(function.getInParameters()))) {
      throw new IllegalStateException(
          "%s takes %s, but got %s"
              .formatted(function.getName(), function.getInParameters(), arguments.keySet()));
    }
    return DSL.function(
        function.getQualifiedName(),
        SQLDataType.OTHER,
        function.getInParameters().stream().map(arguments::get).toArray(Field<?>[]::new));
  }
}
