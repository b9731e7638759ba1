package dev.handofffence.upgrade;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Reads provisional API by name, for programs that also run on an earlier release. Up to format 2,
 * {@link WorkOperator} itself has the methods of its tools.
 */
final class AnyRelease {

  private AnyRelease() {}

  /** Returns the job as its page shows it. */
  static WorkView current(WorkOperator operator, WorkView job) {
    return (WorkView) get(details(operator, job), "work");
  }

  static List<Object> events(WorkOperator operator, WorkView job) {
    List<?> history = (List<?>) get(details(operator, job), "history");
    return history.stream().map(entry -> get(entry, "event")).toList();
  }

  static Map<?, ?> descriptions(WorkOperator operator, WorkView job) {
    return (Map<?, ?>) ask(operator, "descriptions", List.class, List.of(job));
  }

  private static Object details(WorkOperator operator, WorkView job) {
    return ask(operator, "details", WorkView.class, job);
  }

  private static Object ask(WorkOperator operator, String query, Class<?> type, Object argument) {
    Object tools =
        ReflectionSupport.findMethod(WorkOperator.class, "tools").isPresent()
            ? get(operator, "tools")
            : operator;
    return ReflectionSupport.invokeMethod(
        ReflectionSupport.findMethod(tools.getClass(), query, type).orElseThrow(), tools, argument);
  }

  private static Object get(Object target, String accessor) {
    return ReflectionSupport.invokeMethod(
        ReflectionSupport.findMethod(target.getClass(), accessor).orElseThrow(), target);
  }
}
