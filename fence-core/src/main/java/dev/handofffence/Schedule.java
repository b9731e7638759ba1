package dev.handofffence;

import dev.handofffence.internal.schedule.Recurrence;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Enqueues one job for each day, week or month, or for each planned time of a cron expression or
 * interval (protocol, "Schedules"). Immutable.
 *
 * <pre>{@code
 * Schedule nightly = Schedule.cron("30 2 * * *", "Europe/Berlin", INVOICE.request("invoices", payload));
 * Worker.builder(queue).register(executor).schedule(nightly).start();
 * }</pre>
 *
 * <p>If a schedule is part of your code, declare it on the worker. If it is application data, store
 * it with {@link WorkQueue#schedule}. The key of each job consists of the schedule's name, an
 * {@code @} sign and the period or planned time.
 *
 * <p>Each job gets all settings of the schedule's {@link WorkRequest}, such as its labels,
 * description and ordering key. A delay counts from when the run is enqueued, and runs are skipped
 * once the deadline has passed. The request can have up to 18 headers.
 *
 * <p><b>For billing, use a calendar schedule:</b> {@link #daily}, {@link #weekly} or {@link
 * #monthly}. It runs once per period, even if its day, time or time zone changes, and it enqueues
 * every missed period.
 */
public final class Schedule {
  /** The job header that contains the planned time as an ISO 8601 instant. */
  public static final String PLANNED_TIME_HEADER = "fence.planned-time";

  /** The job header that contains the period of a calendar schedule's job. */
  public static final String PERIOD_HEADER = "fence.period";

  /** The day that makes a {@link #monthly} schedule run on the last day of every month. */
  public static final int LAST_DAY = 31;

  /**
   * The maximum name length. The name and the planned time must fit into a 200-character job key.
   */
  private static final int MAX_NAME_LENGTH = 160;

  /** A job can have 20 headers, two of which describe its run. */
  private static final int MAX_HEADERS = 18;

  /** What happens to runs that were missed, for example because no worker was running. */
  public enum CatchUp {
    /** Enqueues the most recent run and skips the others. */
    LATEST,
    /** Enqueues every run. The jobs may execute concurrently. */
    ALL,
    /** Enqueues the most recent run if it is at most one minute late, and skips all other runs. */
    NONE
  }

  /** What happens to a run while the schedule's previous job is unfinished. */
  public enum Overlap {
    /** Enqueues the run. */
    ALLOW,
    /** Skips the run. Retrying, pending and suspended jobs also count as unfinished. */
    SKIP
  }

  private final WorkRequest<?, ?> template;
  private final Recurrence recurrence;
  private final CatchUp catchUp;
  private final Overlap overlap;
  private final @Nullable String formerName;

  private Schedule(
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

  /**
   * Creates a calendar schedule that runs once a day. Its periods look like {@code 2027-01-15}.
   *
   * @param time the local time, in whole seconds; daylight saving time applies as in {@link #cron}
   * @param zone a time zone ID, such as {@code Europe/Berlin} or {@code UTC}
   * @param request what each run enqueues; its key is the schedule's {@linkplain #name() name}
   * @return the schedule
   * @throws FenceException DUR100 if an argument is invalid
   */
  public static Schedule daily(LocalTime time, String zone, WorkRequest<?, ?> request) {
    return of(Recurrence.calendar("daily", time, zone), request);
  }

  /**
   * Creates a calendar schedule that runs once per ISO week, which begins on Monday. Its periods
   * look like {@code 2027-W02}.
   *
   * @param day the day of the week
   * @param time the local time, in whole seconds; daylight saving time applies as in {@link #cron}
   * @param zone a time zone ID, such as {@code Europe/Berlin} or {@code UTC}
   * @param request what each run enqueues; its key is the schedule's {@linkplain #name() name}
   * @return the schedule
   * @throws FenceException DUR100 if an argument is invalid
   */
  public static Schedule weekly(
      DayOfWeek day, LocalTime time, String zone, WorkRequest<?, ?> request) {
    return of(Recurrence.calendar("weekly on " + day.name(), time, zone), request);
  }

  /**
   * Creates a calendar schedule that runs once a month. Its periods look like {@code 2027-01}.
   *
   * @param day 1 to 31; in a shorter month, the schedule runs on the last day
   * @param time the local time, in whole seconds; daylight saving time applies as in {@link #cron}
   * @param zone a time zone ID, such as {@code Europe/Berlin} or {@code UTC}
   * @param request what each run enqueues; its key is the schedule's {@linkplain #name() name}
   * @return the schedule
   * @throws FenceException DUR100 if an argument is invalid
   */
  public static Schedule monthly(int day, LocalTime time, String zone, WorkRequest<?, ?> request) {
    Arguments.between("day", day, 1, LAST_DAY);
    return of(Recurrence.calendar("monthly on day " + day, time, zone), request);
  }

  /**
   * Creates a schedule in local time.
   *
   * <p>If a daylight saving transition skips a planned time, the schedule fires as soon as the
   * clocks have moved forward. If a transition repeats a planned time, the schedule fires once.
   * These two rules do not apply to an expression that matches every hour of the day, such as
   * {@code 15 * * * *}. Such an expression fires whenever the clock shows a matching time.
   *
   * @param expression minute, hour, day of month, month and day of week, as in Unix cron; the day
   *     of month can include {@code L} for the last day
   * @param zone a time zone ID, such as {@code Europe/Berlin} or {@code UTC}
   * @param request what each run enqueues; its key is the schedule's {@linkplain #name() name}
   * @return the schedule
   * @throws FenceException DUR100 if an argument is invalid. An expression is also invalid if it
   *     never fires, or if it restricts both the day of month and the day of week
   */
  public static Schedule cron(String expression, String zone, WorkRequest<?, ?> request) {
    return of(Recurrence.cron(expression, zone), request);
  }

  /**
   * Creates a fixed-rate schedule. Runs are planned at multiples of the interval from {@link
   * #startingAt}, so an hourly schedule fires on the hour (UTC) by default.
   *
   * @param interval whole seconds, from 1 second to 366 days
   * @param request what each run enqueues; its key is the schedule's {@linkplain #name() name}
   * @return the schedule
   * @throws FenceException DUR100 if an argument is invalid
   */
  public static Schedule every(Duration interval, WorkRequest<?, ?> request) {
    return of(Recurrence.every(interval), request);
  }

  private static Schedule of(Recurrence recurrence, WorkRequest<?, ?> request) {
    Identifiers.check("name", Arguments.length("name", request.key(), 1, MAX_NAME_LENGTH));
    Arguments.between("header count of a schedule", request.headers().size(), 0, MAX_HEADERS);
    CatchUp catchUp = recurrence.isCalendar() ? CatchUp.ALL : CatchUp.LATEST;
    return new Schedule(request, recurrence, catchUp, Overlap.ALLOW, null);
  }

  /**
   * Returns the period that a job covers.
   *
   * @param work a job
   * @return a day, week or month, such as {@code 2027-01-15}, {@code 2027-W02} or {@code 2027-01};
   *     empty if no calendar schedule enqueued the job
   */
  public static Optional<String> period(Work<?, ?> work) {
    return Optional.ofNullable(work.headers().get(PERIOD_HEADER));
  }

  /**
   * Renames a schedule. It stays one schedule under both names, with its pause and its next run, so
   * that old and new versions of the application can overlap. Its job keys keep the former name. A
   * schedule can be renamed once.
   *
   * @param name the name under which the schedule was created
   * @return a copy with this setting
   * @throws FenceException DUR100 if the name is invalid
   */
  public Schedule renamedFrom(String name) {
    Identifiers.check("name", Arguments.length("name", name, 1, MAX_NAME_LENGTH));
    return new Schedule(template, recurrence, catchUp, overlap, name);
  }

  /**
   * Returns the time for which a job was planned. Use it instead of the clock to determine what a
   * run covers.
   *
   * @param work a job
   * @return the planned time, or empty if no schedule enqueued the job
   */
  public static Optional<Instant> plannedTime(Work<?, ?> work) {
    return Optional.ofNullable(work.headers().get(PLANNED_TIME_HEADER)).map(Instant::parse);
  }

  /**
   * Sets the earliest planned time. A fixed-rate schedule also counts its intervals from this time.
   * No jobs are enqueued for times before the schedule was stored. Default: 1970-01-01T00:00Z.
   *
   * @param start an instant in the years 1970 to 2999; truncated to seconds
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public Schedule startingAt(Instant start) {
    return new Schedule(template, recurrence.startingAt(start), catchUp, overlap, formerName);
  }

  /**
   * Sets the policy for missed runs. Default: {@link CatchUp#LATEST}, or {@link CatchUp#ALL} for a
   * calendar schedule, which allows no other.
   *
   * @param policy the policy
   * @return a copy with this setting
   * @throws FenceException DUR100 for {@link CatchUp#ALL} with {@link Overlap#SKIP}, or if a
   *     calendar schedule would skip runs
   */
  public Schedule catchUp(CatchUp policy) {
    return new Schedule(template, recurrence, policy, overlap, formerName);
  }

  /**
   * Sets the policy for runs whose predecessor is unfinished. Default: {@link Overlap#ALLOW}.
   *
   * @param policy the policy
   * @return a copy with this setting
   * @throws FenceException DUR100 for {@link Overlap#SKIP} with {@link CatchUp#ALL}
   */
  public Schedule overlap(Overlap policy) {
    return new Schedule(template, recurrence, catchUp, policy, formerName);
  }

  /**
   * Calculates a planned time without accessing the database.
   *
   * @param after an instant in the years 1970 to 2999
   * @return the first planned time after that instant
   * @throws FenceException DUR100 if the value is out of range
   */
  public Instant nextAfter(Instant after) {
    return recurrence.next(Recurrence.checkTime("after", after)).at();
  }

  /**
   * {@return the name} It is unique in its scope, and has 1 to 160 characters from {@code A-Z a-z
   * 0-9 . _ : -}.
   */
  public String name() {
    return template.key();
  }

  /** {@return the name that was passed to {@link #renamedFrom}} */
  public Optional<String> formerName() {
    return Optional.ofNullable(formerName);
  }

  /** {@return the request that each run enqueues under its own key} */
  public WorkRequest<?, ?> template() {
    return template;
  }

  /** {@return the calendar rule, the cron expression, or the interval in ISO 8601 format} */
  public String expression() {
    return recurrence.expression();
  }

  /** {@return the time zone ID, or empty for an interval} */
  public Optional<String> zone() {
    return Optional.of(recurrence.zone()).filter(id -> !id.isEmpty());
  }

  /** {@return the earliest planned time} */
  public Instant start() {
    return recurrence.start();
  }

  /** {@return the policy for missed runs} */
  public CatchUp catchUp() {
    return catchUp;
  }

  /** {@return the policy for runs whose predecessor is unfinished} */
  public Overlap overlap() {
    return overlap;
  }

  /** Returns a description that omits the name and payload, which may contain personal data. */
  @Override
  public String toString() {
    return "Schedule[" + expression() + ", contract=" + template.contract() + "]";
  }
}
