package dev.handofffence.internal.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Searches with loops, because most lists of facts are empty and streams cost more than a rule. */
public final class Lists {
  private Lists() {}

  /** Returns a new list of the values that match. */
  public static <T> List<T> only(List<T> values, Predicate<T> condition) {
    List<T> matching = new ArrayList<>();
    for (T value : values) {
      if (condition.test(value)) {
        matching.add(value);
      }
    }
    return matching;
  }

  public static <T> boolean any(List<T> values, Predicate<T> condition) {
    for (T value : values) {
      if (condition.test(value)) {
        return true;
      }
    }
    return false;
  }
}
