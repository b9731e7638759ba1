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

/** Times as people write and read them. */
final class Times {

  private static final Pattern LENGTH = Pattern.compile("(\\d+)(s|m|h|d)");
  private static final DateTimeFormatter LOCAL =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT)
          .withZone(ZoneId.systemDefault());

  private Times() {}

  static String text(Duration time) {
    return time.toDays() > 0
        ? "%dd %02dh".formatted(time.toDays(), time.toHoursPart())
        : "%02d:%02d:%02d".formatted(time.toHours(), time.toMinutesPart(), time.toSecondsPart());
  }

  /** Returns a value for a table: instants in this machine's time zone. */
  static String text(@Nullable Object value) {
    return value instanceof Instant moment ? LOCAL.format(moment) : String.valueOf(value);
  }

  /** Reads {@code 90s}, {@code 15m}, {@code 24h} or {@code 30d}. */
  static final class LengthConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Matcher length = LENGTH.matcher(text);
      if (!length.matches()) {
        throw new TypeConversionException(
            "'" + text + "' is no length of time, such as 90s, 15m, 24h or 30d");
      }
      long amount = Long.parseLong(length.group(1));
      return switch (length.group(2)) {
        case "s" -> Duration.ofSeconds(amount);
        case "m" -> Duration.ofMinutes(amount);
        case "h" -> Duration.ofHours(amount);
        default -> Duration.ofDays(amount);
      };
    }
  }

  /** Reads a length of time before now, or a moment such as {@code 2026-12-17T08:00:00Z}. */
  static final class MomentConverter implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      if (LENGTH.matcher(text).matches()) {
        return Instant.now().minus(new LengthConverter().convert(text));
      }
      try {
        return Instant.parse(text);
      } catch (DateTimeParseException e) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is neither a length of time, such as 1h, nor a moment, such as 2026-12-17T08:00:00Z");
      }
    }
  }
}
