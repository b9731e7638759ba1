package dev.handofffence.internal.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Searches and joins lists. Most lists of facts are empty, and a stream would then cost more than
 * the rule that uses it. The results are unmodifiable.
 */
public final class Lists {
  private Lists() {}

  /** Returns the values that match. */
  public static <T> List<T> only(List<T> values, Predicate<T> condition) {
    List<T> matching = new ArrayList<>();
    for (T value : values) {
      if (condition.test(value)) {
        matching.add(value);
      }
    }
    return matching.isEmpty() ? List.of() : List.copyOf(matching);
  }

  /** Whether a value matches. */
  public static <T> boolean any(List<T> values, Predicate<T> condition) {
    for (T value : values) {
      if (condition.test(value)) {
        return true;
      }
    }
    return false;
  }

  public static <T> List<T> concat(List<T> first, List<T> second) {
    if (second.isEmpty()) {
      return List.copyOf(first);
    }
    List<T> both = new ArrayList<>(first);
    both.addAll(second);
    return List.copyOf(both);
  }
}
