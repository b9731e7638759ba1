package shop;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;

import dev.handofffence.testing.SimulatedClock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import javax.sql.DataSource;

/** The planned events of a simulation. Times count from a midnight, by the database's clock. */
final class Timeline {
  /** Events without an exact time are gathered at multiples of this, to keep the run short. */
  private static final Duration SLOT = ofHours(6);

  interface Event {
    void happen() throws Exception;
  }

  private final SimulatedClock clock;
  private final Instant start;
  private final NavigableMap<Duration, List<Event>> planned = new TreeMap<>();

  Timeline(DataSource superuser) {
    clock = new SimulatedClock(superuser);
    start = clock.now().plus(ofDays(1)).truncatedTo(ChronoUnit.DAYS);
    clock.advance(now().negated());
  }

  Duration now() {
    return timeOf(clock.now());
  }

  Duration timeOf(Instant instant) {
    return Duration.between(start, instant);
  }

  Instant instantOf(Duration time) {
    return start.plus(time);
  }

  void at(Duration time, Event event) {
    planned.computeIfAbsent(time, any -> new ArrayList<>()).add(event);
  }

  /** Plans an event for the first slot after a delay. */
  void after(Duration delay, Event event) {
    at(roundUp(now().plus(delay), SLOT), event);
  }

  boolean isOver() {
    return planned.isEmpty();
  }

  /** Jumps to the next event and runs it, unless the minute after a due time comes first. */
  void advance(Optional<Duration> due) throws Exception {
    Duration target =
        due.map(time -> roundUp(Collections.max(List.of(time, now())), ofMinutes(1)))
            .filter(time -> time.compareTo(planned.firstKey()) < 0)
            .orElse(planned.firstKey());
    clock.advance(Collections.max(List.of(Duration.ZERO, target.minus(now()))));
    for (Event event : Objects.requireNonNullElse(planned.remove(target), List.<Event>of())) {
      event.happen();
    }
  }

  private static Duration roundUp(Duration time, Duration unit) {
    return unit.multipliedBy(time.dividedBy(unit) + 1);
  }
}
