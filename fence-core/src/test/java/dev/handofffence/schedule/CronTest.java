package dev.handofffence.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.testing.Seed;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the planned times of cron schedules with a test oracle. The oracle steps through time
 * and tests each local time against a handwritten predicate.
 */
@ExtendWith(Seed.class)
class CronTest {
  private static final WorkContract<String, String> REPORT =
      WorkContract.of("report", String.class, String.class, ProviderSafety.IDEMPOTENT);

  /** Cron expressions, each with a predicate for the local times that it matches. */
  private static final Map<String, Predicate<LocalDateTime>> EXPRESSIONS =
      Map.of(
          "30 2 * * *", t -> t.getMinute() == 30 && t.getHour() == 2,
          "0 0 * * *", t -> t.getMinute() == 0 && t.getHour() == 0,
          "59 23 * * *", t -> t.getMinute() == 59 && t.getHour() == 23,
          "*/20 1-3 * * *", t -> t.getMinute() % 20 == 0 && t.getHour() >= 1 && t.getHour() <= 3,
          "0 */2 * * *", t -> t.getMinute() == 0 && t.getHour() % 2 == 0,
          "45 1 * * SUN", t -> t.getMinute() == 45 && t.getHour() == 1 && weekday(t) == 7,
          "*/15 * * * *", t -> t.getMinute() % 15 == 0,
          "10 0-23 * * *", t -> t.getMinute() == 10);

  /**
   * The expressions that match every hour. If a clock change repeats an hour, these expressions
   * fire in both occurrences of that hour. If a clock change skips an hour, the runs in that hour
   * are omitted.
   */
  private static final Set<String> EVERY_HOUR_EXPRESSIONS = Set.of("*/15 * * * *", "10 0-23 * * *");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Europe/Berlin",
        "America/New_York",
        "Australia/Lord_Howe",
        "America/Havana",
        "America/Santiago",
        "Antarctica/Troll",
        "Pacific/Apia"
      })
  @Tag("slow")
  void transitions_matchTheOracle(String zone) {
    assertThat(checkTransitions(zone, 2011, 2012)).isPositive();
  }

  @Test
  @Tag("scale")
  void allZonesForTenYears_matchTheOracle() {
    assertThat(
            ZoneId.getAvailableZoneIds().stream()
                .mapToInt(zone -> checkTransitions(zone, 2027, 2036))
                .sum())
        .isPositive();
  }

  /**
   * Checks all expressions for 26 hours before and after each change of the zone's UTC offset.
   * Returns the number of changes in the given years.
   */
  private static int checkTransitions(String zone, int firstYear, int lastYear) {
    ZoneRules rules = ZoneId.of(zone).getRules();
    int checked = 0;
    ZoneOffsetTransition transition =
        rules.nextTransition(Instant.parse(firstYear + "-01-01T00:00:00Z"));
    for (; transition != null && transition.getDateTimeBefore().getYear() <= lastYear; checked++) {
      Instant from = transition.getInstant().minus(Duration.ofHours(26));
      EXPRESSIONS.forEach((expression, matches) ->
          check(expression, matches, zone, from, Duration.ofHours(52), Duration.ofMinutes(1)));
      transition = rules.nextTransition(transition.getInstant());
    }
    return checked;
  }

  @Test
  void dayFields_matchTheOracle() {
    Map.<String, Predicate<LocalDateTime>>of(
            "L * *", t -> t.plusDays(1).getDayOfMonth() == 1,
            "31 * *", t -> t.getDayOfMonth() == 31,
            "29 feb *", t -> t.getDayOfMonth() == 29 && t.getMonthValue() == 2,
            "*/10 */3 *", t -> t.getDayOfMonth() % 10 == 1 && t.getMonthValue() % 3 == 1,
            "* * MON-FRI", t -> weekday(t) <= 5,
            "* * 5-7", t -> weekday(t) >= 5,
            "* * SAT-SUN", t -> weekday(t) >= 6,
            "* * SUN-THU", t -> weekday(t) % 7 <= 4,
            "* * 0-7", t -> true,
            "* * */2", t -> weekday(t) % 7 % 2 == 0)
        .forEach((days, matches) ->
            check(
                "0 0 " + days,
                matches,
                "UTC",
                Instant.parse("2027-01-01T00:00:00Z"),
                Duration.ofDays(800),
                Duration.ofDays(1)));
  }

  /** Generates each field together with its values, so that the oracle parses nothing. */
  @Tag("slow")
  @Test
  void everyAcceptedForm_matchesTheOracle() {
    Random random = new Random(Seed.value());
    List<String> months = List.of("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC".split(" "));
    List<String> weekdays = List.of("SUN MON TUE WED THU FRI SAT".split(" "));
    for (int i = 0; i < 150; i++) {
      Field minute = Field.random(random, 0, 59, List.of());
      Field hour = Field.random(random, 0, 23, List.of());
      check(
          minute.text + " " + hour.text + " * * *",
          t -> minute.values.contains(t.getMinute()) && hour.values.contains(t.getHour()),
          "UTC",
          Instant.parse("2027-12-31T00:00:00Z"),
          Duration.ofHours(25),
          Duration.ofMinutes(1));

      Field month = Field.random(random, 1, 12, months);
      boolean byWeekday = random.nextBoolean();
      Field day =
          byWeekday ? Field.random(random, 0, 7, weekdays) : Field.random(random, 1, 31, List.of());
      String last = byWeekday ? "%s" : List.of("%s", "L,%s", "%s,L").get(random.nextInt(3));
      Predicate<LocalDateTime> isDay =
          byWeekday
              ? t -> day.values.contains(weekday(t)) || day.values.contains(weekday(t) % 7)
              : t ->
                  day.values.contains(t.getDayOfMonth())
                      || (last.contains("L") && t.plusDays(1).getDayOfMonth() == 1);
      check(
          byWeekday
              ? "0 0 * %s,1 %s".formatted(month.text, day.text)
              : "0 0 %s %s,1 *".formatted(last.formatted(day.text), month.text),
          t ->
              isDay.test(t) && (t.getMonthValue() == 1 || month.values.contains(t.getMonthValue())),
          "UTC",
          Instant.parse("2027-01-01T00:00:00Z"),
          Duration.ofDays(800),
          Duration.ofDays(1));
    }
  }

  private record Field(String text, Set<Integer> values) {
    static Field random(Random random, int min, int max, List<String> names) {
      IntFunction<String> word =
          n -> n - min < names.size() && random.nextBoolean() ? names.get(n - min) : "" + n;
      List<String> elements = new ArrayList<>();
      Set<Integer> values = new HashSet<>();
      do {
        int form = random.nextInt(5); // n, a-b, a-b/s, */s or *
        int from = form > 2 ? min : random.nextInt(min, max + 1);
        int to = form > 2 ? max : form == 0 ? from : random.nextInt(from, max + 1);
        int step = form == 2 || form == 3 ? random.nextInt(1, max + 1) : 1;
        elements.add(
            (form > 2 ? "*" : word.apply(from) + (form == 0 ? "" : "-" + word.apply(to)))
                + (form == 2 || form == 3 ? "/" + step : ""));
        IntStream.rangeClosed(from, to).filter(n -> (n - from) % step == 0).forEach(values::add);
      } while (random.nextBoolean());
      return new Field(String.join(",", elements), values);
    }
  }

  /** Steps through the period and asserts that the schedule fires exactly when the oracle does. */
  private static void check(
      String expression,
      Predicate<LocalDateTime> matches,
      String zone,
      Instant from,
      Duration length,
      Duration step) {
    Schedule schedule = Schedule.cron(expression, zone, REPORT.request("report", ""));
    ZoneId id = ZoneId.of(zone);
    LocalDateTime latestWallTime = LocalDateTime.ofInstant(from, id);
    Instant previous = from;
    for (Instant now = from.plus(step); now.isBefore(from.plus(length)); now = now.plus(step)) {
      LocalDateTime wallTime = LocalDateTime.ofInstant(now, id);
      // Test each local time once, even if a clock change skips or repeats it. The exception is
      // EVERY_HOUR_EXPRESSIONS, for which only the current local time counts.
      boolean reached = false;
      while (latestWallTime.isBefore(wallTime)) {
        latestWallTime = latestWallTime.plus(step);
        reached |= matches.test(latestWallTime);
      }
      if (EVERY_HOUR_EXPRESSIONS.contains(expression) ? matches.test(wallTime) : reached) {
        assertThat(List.of(schedule.nextAfter(previous), schedule.nextAfter(now.minusMillis(1))))
            .as("%s in %s", expression, zone)
            .containsOnly(now);
        previous = now;
      }
    }
    assertThat(schedule.nextAfter(previous))
        .as("%s in %s", expression, zone)
        .isAfterOrEqualTo(from.plus(length));
  }

  private static int weekday(LocalDateTime time) {
    return time.getDayOfWeek().getValue();
  }

  @ParameterizedTest
  @CsvSource({
    "0 30 2 * * *, UTC, no seconds field",
    "@daily, UTC, five fields",
    "0 24 * * *, UTC, hour 0-23",
    "*/0 * * * *, UTC, minute 0-59",
    "0 22-2 * * *, UTC, ascending",
    "0 0 * * FRI-MON, UTC, ascending",
    "5/15 * * * *, UTC, as in 5-59/15",
    "*/60 * * * *, UTC, minute 0-59",
    "0 0 L-3 * *, UTC, day 1-31 or L",
    "0 0 15W * *, UTC, day 1-31 or L",
    "0 0 * * MON#2, UTC, day of week 0-7",
    "0 0 * MON *, UTC, month 1-12",
    "0 0 * * 8, UTC, day of week 0-7",
    "0 0 ? * MON, UTC, instead",
    "0 0 1 * MON, UTC, both day fields",
    "0 0 30 2 *, UTC, never fires",
    "0 0 * * *, Berlin, such as Europe/Berlin"
  })
  void invalidDeclaration_isRejectedWithAHint(String expression, String zone, String fix) {
    assertThatThrownBy(() -> Schedule.cron(expression, zone, REPORT.request("report", "")))
        .hasMessageContainingAll("DUR100", fix);
  }
}
