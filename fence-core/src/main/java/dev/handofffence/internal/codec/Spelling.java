package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import java.io.Serial;
import java.text.FieldPosition;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.Year;
import java.util.Date;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ext.javatime.ser.YearSerializer;
import tools.jackson.databind.ext.sql.JavaSqlDateSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.ser.std.ToStringSerializerBase;
import tools.jackson.databind.util.StdDateFormat;

/**
 * How dates and numbers are written. Stores have two spellings of a few values, such as a {@code
 * Year} with a {@code JsonFormat}. Both are read alike.
 */
enum Spelling {

  /** What Jackson 2 wrote. All new payloads have it, so that their provider keys stay the same. */
  STANDARD {
    @Override
    void configure(JsonMapper.Builder mapper, SimpleModule module) {
      mapper.defaultDateFormat(new StdDateFormat().withZeroOffsetAsZ(false));
      // With the shape NUMBER_INT, Jackson would write milliseconds.
      var nanoseconds =
          JsonFormat.Value.empty()
              .withFeature(JsonFormat.Feature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS);
      List.of(Duration.class, LocalDateTime.class, LocalTime.class, OffsetTime.class)
          .forEach(type -> mapper.withConfigOverride(type, each -> each.setFormat(nanoseconds)));
      module
          .addSerializer(
              Year.class,
              new TextUnlessFormatted(
                  YearSerializer.INSTANCE, format -> format.getShape() == Shape.ARRAY))
          .addSerializer(
              java.sql.Date.class,
              new TextUnlessFormatted(
                  JavaSqlDateSerializer.instance,
                  format ->
                      format.getShape() == Shape.STRING
                          || format.hasTimeZone()
                          || format.hasLocale()));
    }
  },

  /**
   * What releases up to store format 2 wrote with Jackson 3. It is used only to recognize their
   * payloads in the {@link ReadingCheck}.
   */
  FORMER {
    @Override
    void configure(JsonMapper.Builder mapper, SimpleModule module) {
      mapper.defaultDateFormat(new NumericOffsets());
      mapper.enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER);
      List.of(Year.class, java.sql.Date.class)
          .forEach(type -> module.addSerializer(type, ToStringSerializer.instance));
    }
  };

  abstract void configure(JsonMapper.Builder mapper, SimpleModule module);

  /**
   * Writes a value's {@code toString()}. It leaves a property to Jackson's serializer if its {@code
   * JsonFormat} has a pattern or a numeric shape, or meets a further condition.
   */
  private static final class TextUnlessFormatted extends ToStringSerializerBase {

    private final ValueSerializer<?> formatted;
    private final Predicate<JsonFormat.Value> condition;

    TextUnlessFormatted(ValueSerializer<?> formatted, Predicate<JsonFormat.Value> condition) {
      super(formatted.handledType());
      this.formatted = formatted;
      this.condition = condition;
    }

    @Override
    public String valueToString(Object value) {
      return value.toString();
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      JsonFormat.Value format = findFormatOverrides(context, property, handledType());
      return format.hasPattern() || format.getShape().isNumeric() || condition.test(format)
          ? formatted.createContextual(context, property)
          : this;
    }
  }

  /**
   * Writes UTC as {@code +00:00}. The copy that Jackson makes for a property with a time zone or a
   * locale writes {@code Z}.
   */
  private static final class NumericOffsets extends StdDateFormat {

    @Serial private static final long serialVersionUID = 1L;

    @Override
    @SuppressWarnings("JdkObsolete") // DateFormat's own signature
    public StringBuffer format(Date date, StringBuffer text, FieldPosition position) {
      int last = super.format(date, text, position).length() - 1;
      return text.charAt(last) == 'Z' ? text.replace(last, last + 1, "+00:00") : text;
    }

    @Override
    public NumericOffsets clone() {
      return new NumericOffsets();
    }
  }
}
