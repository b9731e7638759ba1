package dev.handofffence;

import static dev.handofffence.internal.validation.Arguments.once;

import dev.handofffence.internal.schedule.Recurrence;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Schedule}. */
final class DefaultSchedule implements Schedule {

  /**
   * The maximum name length. The name and the planned time must fit into a 200-character job key.
   */
  private static final int MAX_NAME_LENGTH = 160;

  /**
   * A job can have 20 headers, and the library needs two of them for the planned time and the
   * period.
   */
  private static final int MAX_HEADERS = 18;

  private final WorkRequest<?, ?> template;
  private final Recurrence recurrence;
  private final CatchUp catchUp;
  private final Overlap overlap;
  private final @Nullable String formerName;

  private DefaultSchedule(
      WorkRequest<?, ?> template,
      Recurrence recurrence,
      CatchUp catchUp,
      Overlap overlap,
      @Nullable String formerName) {
    Objects.requireNonNull(catchUp, "catchUp");
    if (recurrence.isCalendar() && (catchUp != CatchUp.ALL || overlap == Overlap.SKIP)) {
      throw Arguments.invalid(
          "a calendar schedule runs every period; to skip runs, use Schedule.cron()");
    } else if (catchUp == CatchUp.ALL && overlap == Overlap.SKIP) {
      throw Arguments.invalid(
          "CatchUp.ALL cannot be combined with Overlap.SKIP, which would skip the missed runs."
              + " To run all of them one at a time, use a Provider with Limit.concurrency(1)");
    }
    this.template = template;
    this.recurrence = recurrence;
    this.catchUp = catchUp;
    this.overlap = Objects.requireNonNull(overlap, "overlap");
    this.formerName = formerName;
  }

  static Schedule daily(LocalTime time, String zone, WorkRequest<?, ?> request) {
    return of(Recurrence.calendar("daily", time, zone), request);
  }

  static Schedule weekly(DayOfWeek day, LocalTime time, String zone, WorkRequest<?, ?> request) {
    return of(Recurrence.calendar("weekly on " + day.name(), time, zone), request);
  }

  static Schedule monthly(int day, LocalTime time, String zone, WorkRequest<?, ?> request) {
    Arguments.between("day", day, 1, LAST_DAY);
    return of(Recurrence.calendar("monthly on day " + day, time, zone), request);
  }

  static Schedule cron(String expression, String zone, WorkRequest<?, ?> request) {
    return of(Recurrence.cron(expression, zone), request);
  }

  static Schedule every(Duration interval, WorkRequest<?, ?> request) {
    return of(Recurrence.every(interval), request);
  }

  private static Schedule of(Recurrence recurrence, WorkRequest<?, ?> request) {
    Identifiers.check("name", Arguments.length("name", request.key(), 1, MAX_NAME_LENGTH));
    Arguments.between("header count of a schedule", request.headers().size(), 0, MAX_HEADERS);
    CatchUp catchUp = recurrence.isCalendar() ? CatchUp.ALL : CatchUp.LATEST;
    return new DefaultSchedule(request, recurrence, catchUp, Overlap.ALLOW, null);
  }

  @Override
  public Schedule renamedFrom(String name) {
    Identifiers.check("name", Arguments.length("name", name, 1, MAX_NAME_LENGTH));
    return new DefaultSchedule(
        template, recurrence, catchUp, overlap, once("renamedFrom", formerName(), name));
  }

  @Override
  public Schedule startingAt(Instant start) {
    return new DefaultSchedule(
        template, recurrence.startingAt(start), catchUp, overlap, formerName);
  }

  @Override
  public Schedule catchUp(CatchUp policy) {
    return new DefaultSchedule(template, recurrence, policy, overlap, formerName);
  }

  @Override
  public Schedule overlap(Overlap policy) {
    return new DefaultSchedule(template, recurrence, catchUp, policy, formerName);
  }

  @Override
  public Instant nextAfter(Instant after) {
    return recurrence.next(Recurrence.checkTime("after", after)).at();
  }

  @Override
  public String name() {
    return template.key();
  }

  @Override
  public Optional<String> formerName() {
    return Optional.ofNullable(formerName);
  }

  @Override
  public WorkRequest<?, ?> template() {
    return template;
  }

  @Override
  public String expression() {
    return recurrence.expression();
  }

  @Override
  public Optional<String> zone() {
    return Optional.of(recurrence.zone()).filter(id -> !id.isEmpty());
  }

  @Override
  public Instant start() {
    return recurrence.start();
  }

  @Override
  public CatchUp catchUp() {
    return catchUp;
  }

  @Override
  public Overlap overlap() {
    return overlap;
  }

  @Override
  public String toString() {
    return "Schedule[" + expression() + ", contract=" + template.contract() + "]";
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultSchedule schedule && values().equals(schedule.values());
  }

  @Override
  public int hashCode() {
    return values().hashCode();
  }

  private List<Object> values() {
    return List.of(template, expression(), zone(), start(), catchUp, overlap, formerName());
  }
}
