package dev.handofffence.internal.validation;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Validates arguments of the public API. A failed check throws {@link Problem#INVALID_REQUEST} with
 * a message that names the parameter and the rule. Most checks return their argument. Bounds are
 * inclusive.
 */
public final class Arguments {

  private static final List<ChronoUnit> UNITS =
      List.of(ChronoUnit.DAYS, ChronoUnit.HOURS, ChronoUnit.MINUTES, ChronoUnit.SECONDS);

  private static final Instant YEAR_10000 = Instant.parse("+10000-01-01T00:00:00Z");

  /** These can be thrown both before and after an effect, so they say nothing about the outcome. */
  private static final Set<Class<?>> TOO_BROAD =
      Set.of(
          Throwable.class,
          Exception.class,
          RuntimeException.class,
          IOException.class,
          NullPointerException.class,
          FenceException.class);

  private Arguments() {}

  /**
   * Refuses a value that would displace another one given earlier in a chain of builder calls. The
   * message omits both values, which may be application data.
   */
  public static <T> T once(String name, Optional<? extends T> earlier, T value) {
    Objects.requireNonNull(value, name);
    if (earlier.isPresent() && !earlier.get().equals(value)) {
      throw invalid(name + " already has another value, which would be lost; give it only once");
    }
    return value;
  }

  /** Checks a start time and truncates it to microseconds. Times before 1970 become 1970. */
  public static Instant startTime(String name, Instant value) {
    if (!Objects.requireNonNull(value, name).isBefore(YEAR_10000)) {
      throw invalid(name + " must be before the year 10000, but was " + value);
    }
    return value.isBefore(Instant.EPOCH) ? Instant.EPOCH : value.truncatedTo(ChronoUnit.MICROS);
  }

  public static int between(String name, int value, int min, int max) {
    if (value < min || value > max) {
      throw invalid(
          String.format(
              Locale.ROOT, "%s must be between %,d and %,d, but was %,d", name, min, max, value));
    }
    return value;
  }

  public static Duration between(String name, Duration value, Duration min, Duration max) {
    if (Objects.requireNonNull(value, name).compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw invalid(
          "%s must be between %s and %s, but was %s"
              .formatted(name, format(min), format(max), format(value)));
    }
    return value;
  }

  /**
   * Checks the length of a string and that PostgreSQL can store it. The message omits the value,
   * which may be application data.
   */
  public static String length(String name, String value, int min, int max) {
    between(name + " length", Objects.requireNonNull(value, name).length(), min, max);
    for (int i = 0; i < value.length(); i = value.offsetByCodePoints(i, 1)) {
      int c = value.codePointAt(i);
      if (c == 0 || Character.getType(c) == Character.SURROGATE) {
        throw invalid(
            name + " must not contain NUL or an unpaired surrogate, but has one at index " + i);
      }
    }
    return value;
  }

  /**
   * Checks that each final reason is a code that an outcome can have. Normalizing them instead
   * could make a reason equal to one that is not final.
   */
  public static Set<String> finalReasons(Set<String> codes) {
    Set<String> copy = Set.copyOf(codes);
    if (!copy.stream().allMatch(code -> code.matches("[A-Za-z0-9._:-]{1,200}"))) {
      throw invalid(
          "a final reason must have 1 to 200 of the characters A-Z a-z 0-9 . _ : -, because the code of a decline has _ in place of any other");
    }
    return copy;
  }

  /** Checks a provider's operation ID. */
  public static String reference(String value) {
    if (length("reference", value, 1, 255).chars().anyMatch(Character::isISOControl)) {
      throw invalid("reference must not contain control characters");
    }
    return value;
  }

  /** Checks an exception type that is mapped to an exit. */
  public static void specificException(Class<?> type) {
    if (TOO_BROAD.contains(Objects.requireNonNull(type, "type"))) {
      throw invalid(
          "ifThrown(%s) is too broad: use an exception type that identifies the outcome"
              .formatted(type.getSimpleName()));
    }
  }

  /** Checks that a period is not empty. */
  public static void period(Instant from, Instant to) {
    if (!from.isBefore(to)) {
      throw invalid("the period must end after its start of " + from + ", but ends at " + to);
    }
  }

  /** Checks the value of a label. */
  public static String labelValue(String value) {
    if (length("label value", value, 1, 200).chars().anyMatch(Character::isISOControl)) {
      throw invalid("label value must not contain control characters");
    }
    return value;
  }

  /**
   * Returns an exception with {@link Problem#INVALID_REQUEST}. The message should name the
   * parameter and the rule.
   */
  public static FenceException invalid(String message) {
    return new FenceException(Problem.INVALID_REQUEST, message);
  }

  /** Formats a duration in the largest unit that represents it exactly, such as "90 minutes". */
  public static String format(Duration value) {
    if (value.isZero()) {
      return "0";
    }
    for (ChronoUnit unit : UNITS) {
      long seconds = unit.getDuration().toSeconds();
      if (value.toNanosPart() == 0 && value.toSeconds() % seconds == 0) {
        long count = value.toSeconds() / seconds;
        String plural = String.format(Locale.ROOT, "%,d %s", count, unit).toLowerCase(Locale.ROOT);
        return count == 1 ? plural.substring(0, plural.length() - 1) : plural;
      }
    }
    return value.toDays() == 0 && value.toNanosPart() % 1_000_000 == 0
        ? value.toMillis() + " ms"
        : value.toString();
  }
}
