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
 * Rejects dates and other JDK scalars that do not serialize back to the JSON they were read from.
 *
 * <p>Jackson has no setting for this. Without the check, changing a field from epoch milliseconds
 * to {@code Instant} would silently read stored values as seconds.
 */
final class Jackson2Values extends BeanDeserializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  private final transient Function<Object, String> json;

  /** Maps each builder class to the class that it builds. */
  private final transient Map<Class<?>, Class<?>> builtTypes = new ConcurrentHashMap<>();

  Jackson2Values(Function<Object, String> json) {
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
    if (deserializer instanceof BeanDeserializerBase && !description.getBeanClass().isRecord()) {
      Class<?> built =
          builtTypes.getOrDefault(description.getBeanClass(), description.getBeanClass());
      return new Jackson2Beans(deserializer, built);
    }
    LogicalType kind = deserializer.logicalType();
    return kind == LogicalType.DateTime || kind == LogicalType.OtherScalar
        ? strictIfJdkType(description, deserializer)
        : deserializer;
  }

  private JsonDeserializer<?> strictIfJdkType(
      BeanDescription description, JsonDeserializer<?> deserializer) {
    return description.getBeanClass().getName().startsWith("java.")
        ? new StrictDeserializer(deserializer, json)
        : deserializer;
  }

  private static final class StrictDeserializer extends DelegatingDeserializer {

    @Serial private static final long serialVersionUID = 1L;

    private final transient Function<Object, String> json;

    StrictDeserializer(JsonDeserializer<?> deserializer, Function<Object, String> json) {
      super(deserializer);
      this.json = json;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> deserializer) {
      return new StrictDeserializer(deserializer, json);
    }

    /** Skips the check for a property with an explicit {@code JsonFormat}. */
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
          : ((StrictDeserializer) contextual).getDelegatee();
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      if (parser.hasToken(JsonToken.START_OBJECT)) {
        return super.deserialize(parser, context);
      }
      String text = parser.getText();
      String inputJson = parser.hasToken(JsonToken.VALUE_STRING) ? json.apply(text) : text;
      Object value = super.deserialize(parser, context);
      return json.apply(value).equals(inputJson)
          ? value
          : context.reportInputMismatch(this, "The value was written by a field of another type");
    }
  }
}
