package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.io.IOException;
import java.io.Serial;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adds two checks to Jackson 2 that detect incompatible changes to a payload class. Beans must have
 * all their required properties. Dates and similar JDK values, such as UUIDs, must be in the exact
 * format in which the payload codec writes them.
 */
final class Jackson2StrictReading extends BeanDeserializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  /** Serializes a value in the same way as the codec. */
  private final transient Function<Object, String> json;

  /** Maps each builder class to the class that it builds. */
  private final transient Map<Class<?>, Class<?>> builtTypes = new ConcurrentHashMap<>();

  Jackson2StrictReading(Function<Object, String> json) {
    this.json = json;
  }

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription description, BeanDeserializerBuilder builder) {
    if (builder.getBuildMethod() != null) {
      builtTypes.put(description.getBeanClass(), builder.getBuildMethod().getRawReturnType());
    }
    return builder;
  }

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription description, JsonDeserializer<?> deserializer) {
    // A record gets all its properties through its constructor, whose required parameters Jackson
    // checks itself.
    if (deserializer instanceof BeanDeserializerBase && !description.getBeanClass().isRecord()) {
      Class<?> built =
          builtTypes.getOrDefault(description.getBeanClass(), description.getBeanClass());
      return new Jackson2RequiredProperties(deserializer, built);
    }
    LogicalType kind = deserializer.logicalType();
    boolean isScalar = kind == LogicalType.DateTime || kind == LogicalType.OtherScalar;
    return isScalar && description.getBeanClass().getName().startsWith("java.")
        ? new ScalarDeserializer(deserializer)
        : deserializer;
  }

  /**
   * Deserializes a value, serializes it again, and rejects it if the new JSON differs from the
   * stored JSON. For example, a field may have changed from a Unix timestamp in milliseconds to
   * {@code Instant}. Jackson alone would silently read the stored number as seconds.
   */
  private final class ScalarDeserializer extends DelegatingDeserializer {

    @Serial private static final long serialVersionUID = 1L;

    ScalarDeserializer(JsonDeserializer<?> deserializer) {
      super(deserializer);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> deserializer) {
      return new ScalarDeserializer(deserializer);
    }

    /** Uses Jackson's own deserializer for a property that has an explicit {@code JsonFormat}. */
    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property)
        throws JsonMappingException {
      JsonDeserializer<?> contextual = super.createContextual(context, property);
      return property == null
              || property
                  .findPropertyFormat(context.getConfig(), handledType())
                  .equals(JsonFormat.Value.empty())
          ? contextual
          : ((ScalarDeserializer) contextual).getDelegatee();
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      // The comparison below covers a single token, so a JSON object is read without it.
      if (parser.hasToken(JsonToken.START_OBJECT)) {
        return super.deserialize(parser, context);
      }
      String text = parser.getText();
      String inputJson = parser.hasToken(JsonToken.VALUE_STRING) ? json.apply(text) : text;
      Object value = super.deserialize(parser, context);
      return json.apply(value).equals(inputJson)
          ? value
          : context.reportInputMismatch(
              this, "The stored value was serialized from a different type");
    }
  }
}
