package dev.handofffence.testing;

import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Checks a public type against the rules under "API conventions" in CONTRIBUTING.md. */
final class ApiRules {

  /** The verbs that may start a boolean accessor. The specification fixes handoffPrepared. */
  private static final String PREDICATE =
      "(is|has|includes|names|needs|agrees)([A-Z].*)?|handoffPrepared";

  /** Patterns of irregular names, each with its correction. */
  private static final Map<String, String> IRREGULAR =
      Map.of(
          "with[A-Z].*", "omit the prefix \"with\"",
          "(?i).*cancell(ed|ing).*", "write \"canceled\" or \"canceling\"",
          "contractName", "call it contract",
          "jobId", "call it workId");

  private ApiRules() {}

  /** Returns one message for each violation. */
  static List<String> violations(Class<?> type) {
    List<String> found = new ArrayList<>();
    checkName(type.getSimpleName(), found);
    visible(type.getDeclaredFields()).forEach(field -> checkName(field.getName(), found));
    for (Method method : visible(type.getDeclaredMethods()).toList()) {
      String name = method.getName();
      checkName(name, found);
      if (isStatic(method)
          && hasInstances(type)
          && !(type.isEnum() && name.matches("values|valueOf"))) {
        found.add(name + " is static, but can be called on an instance; use a sealed interface");
      }
      if (method.getReturnType() == boolean.class
          && method.getParameterCount() == 0
          && !type.isAnnotation()
          && !name.matches(PREDICATE)) {
        found.add(name + " must read as a predicate, such as isDue or hasResult");
      }
      if (name.equals("id") && type.getSimpleName().startsWith("Work")) {
        found.add("id is irregular; call it workId or workerId");
      }
    }
    return found.stream().map(text -> type.getName() + ": " + text).sorted().toList();
  }

  private static void checkName(String name, List<String> found) {
    IRREGULAR.forEach(
        (pattern, fix) -> {
          if (name.matches(pattern)) {
            found.add(name + " is irregular; " + fix);
          }
        });
  }

  /** Returns false for an interface, and for a class that only holds static methods. */
  private static boolean hasInstances(Class<?> type) {
    return !type.isInterface()
        && (type.getSuperclass() != Object.class
            || Stream.of(type.getDeclaredConstructors())
                .anyMatch(each -> !Modifier.isPrivate(each.getModifiers()))
            || visible(type.getDeclaredMethods())
                .anyMatch(each -> !isStatic(each) || each.getReturnType() == type));
  }

  private static <M extends Member> Stream<M> visible(M[] members) {
    return Stream.of(members)
        .filter(each -> PublicApi.isVisible(each.getModifiers()) && !each.isSynthetic());
  }

  private static boolean isStatic(Member member) {
    return Modifier.isStatic(member.getModifiers());
  }
}
