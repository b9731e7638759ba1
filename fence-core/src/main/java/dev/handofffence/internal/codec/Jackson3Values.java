package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.io.Serial;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.type.LogicalType;

/**
 * Rejects dates and other JDK scalars that do not serialize back to the JSON they were read from.
 *
 * <p>Jackson has no setting for this. Without the check, changing a field from epoch milliseconds
 * to {@code Instant} would silently read stored values as seconds.
 */
final class Jackson3Values extends ValueDeserializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  private final transient Function<Object, String> json;

  /** Maps each builder class to the class that it builds. */
  private final transient Map<Class<?>, Class<?>> builtTypes = new ConcurrentHashMap<>();

  Jackson3Values(Function<Object, String> json) {
    this.json = json;
  }

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config,
      BeanDescription.Supplier description,
      BeanDeserializerBuilder builder) {
    if (builder.getBuildMethod() != null) {
      builtTypes.put(description.getBeanClass(), builder.getBuildMethod().getRawReturnType());
    }
    return builder;
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config,
      BeanDescription.Supplier description,
      ValueDeserializer<?> deserializer) {
    if (deserializer instanceof BeanDeserializerBase && !description.getBeanClass().isRecord()) {
      Class<?> built =
          builtTypes.getOrDefault(description.getBeanClass(), description.getBeanClass());
      return new Jackson3Beans(deserializer, built);
    }
    LogicalType kind = deserializer.logicalType();
    return kind == LogicalType.DateTime || kind == LogicalType.OtherScalar
        ? strictIfJdkType(description, deserializer)
        : deserializer;
  }

  /** Needed for {@code Month}, which Jackson 3 would otherwise read from a number. */
  @Override
  public ValueDeserializer<?> modifyEnumDeserializer(
      DeserializationConfig config,
      JavaType type,
      BeanDescription.Supplier description,
      ValueDeserializer<?> deserializer) {
    return strictIfJdkType(description, deserializer);
  }

  private ValueDeserializer<?> strictIfJdkType(
      BeanDescription.Supplier description, ValueDeserializer<?> deserializer) {
    return description.getBeanClass().getName().startsWith("java.")
        ? new StrictDeserializer(deserializer, json)
        : deserializer;
  }

  private static final class StrictDeserializer extends DelegatingDeserializer {

    @Serial private static final long serialVersionUID = 1L;

    private final transient Function<Object, String> json;

    StrictDeserializer(ValueDeserializer<?> deserializer, Function<Object, String> json) {
      super(deserializer);
      this.json = json;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> deserializer) {
      return new StrictDeserializer(deserializer, json);
    }

    /** Skips the check for a property with an explicit {@code JsonFormat}. */
    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property) {
      ValueDeserializer<?> contextual = super.createContextual(context, property);
      return property == null
              || property
                  .findPropertyFormat(context.getConfig(), handledType())
                  .equals(JsonFormat.Value.empty())
          ? contextual
          : ((StrictDeserializer) contextual).getDelegatee();
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      if (parser.hasToken(JsonToken.START_OBJECT)) {
        return super.deserialize(parser, context);
      }
      String text = parser.getString();
      String inputJson = parser.hasToken(JsonToken.VALUE_STRING) ? json.apply(text) : text;
      Object value = super.deserialize(parser, context);
      return json.apply(value).equals(inputJson)
          ? value
          : context.reportInputMismatch(this, "The value was written by a field of another type");
    }
  }
}
