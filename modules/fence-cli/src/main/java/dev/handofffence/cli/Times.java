package dev.handofffence.cli;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats durations and timestamps. */
final class Times {

  private static final Pattern DURATION = Pattern.compile("(\\d+)(s|m|h|d)");
  private static final DateTimeFormatter LOCAL_TIMESTAMP =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT)
          .withZone(ZoneId.systemDefault());

  private Times() {}

  static String text(Duration duration) {
    return duration.toDays() > 0
        ? "%dd %02dh".formatted(duration.toDays(), duration.toHoursPart())
        : "%02d:%02d:%02d"
            .formatted(duration.toHours(), duration.toMinutesPart(), duration.toSecondsPart());
  }

  /** Formats a table cell. Instants use the local time zone. */
  static String text(@Nullable Object value) {
    return value instanceof Instant instant
        ? LOCAL_TIMESTAMP.format(instant)
        : String.valueOf(value);
  }

  /** Parses durations such as {@code 90s}, {@code 15m}, {@code 24h} and {@code 30d}. */
  static final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Matcher matcher = DURATION.matcher(text);
      if (!matcher.matches()) {
        throw new TypeConversionException(
            "'" + text + "' is not a duration such as 90s, 15m, 24h or 30d");
      }
      long amount = Long.parseLong(matcher.group(1));
      return switch (matcher.group(2)) {
        case "s" -> Duration.ofSeconds(amount);
        case "m" -> Duration.ofMinutes(amount);
        case "h" -> Duration.ofHours(amount);
        default -> Duration.ofDays(amount);
      };
    }
  }

  /** Parses an ISO-8601 instant, or a duration that is subtracted from the current time. */
  static final class InstantConverter implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      if (DURATION.matcher(text).matches()) {
        return Instant.now().minus(new DurationConverter().convert(text));
      }
      try {
        return Instant.parse(text);
      } catch (DateTimeParseException e) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is neither a duration such as 1h nor a timestamp such as 2026-12-17T08:00:00Z");
      }
    }
  }
}
