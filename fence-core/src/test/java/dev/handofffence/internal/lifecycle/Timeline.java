package dev.handofffence.internal.lifecycle;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/**
 * The clock, the planned events and the randomness of one {@link BookedHistory}. Times are seconds.
 *
 * <p>Each purpose has its own generator, so that a change of the library's behavior leaves the
 * other decisions of a seed as they were.
 */
final class Timeline {
  static final long MINUTE = 60;
  static final long HOUR = 60 * MINUTE;
  static final long DAY = 24 * HOUR;

  private record Event(long at, int order, Runnable action) {}

  private final long seed;
  private final Map<String, SplittableRandom> generators = new HashMap<>();
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingInt(Event::order));
  private int planned;
  private long now;

  Timeline(long seed) {
    this.seed = seed;
  }

  long now() {
    return now;
  }

  void after(long delay, Runnable action) {
    events.add(new Event(now + delay, planned++, action));
  }

  /** Runs the next event and returns true, unless there is none up to the given time. */
  boolean runNext(long limit) {
    if (events.isEmpty() || events.element().at > limit) {
      return false;
    }
    Event next = events.remove();
    run(next.at, next.action);
    return true;
  }

  void run(long at, Runnable action) {
    now = Math.max(now, at);
    action.run();
  }

  double fraction(String purpose) {
    return generator(purpose).nextDouble();
  }

  boolean chance(String purpose, double probability) {
    return fraction(purpose) < probability;
  }

  @SafeVarargs
  final <T> T pick(String purpose, T... values) {
    return values[generator(purpose).nextInt(values.length)];
  }

  /** Each order of magnitude is equally likely. */
  long between(String purpose, long low, long high) {
    return Math.round(low * Math.pow((double) high / low, fraction(purpose)));
  }

  private SplittableRandom generator(String purpose) {
    return generators.computeIfAbsent(
        purpose, each -> new SplittableRandom(seed * 1_000_003 + each.hashCode()));
  }
}
