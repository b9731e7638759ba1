package dev.handofffence.internal.codec;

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
 * Adds two checks to Jackson that detect incompatible changes to a payload class. Beans must have
 * all their required properties. Dates and similar JDK values, such as UUIDs, must be in the exact
 * format in which the payload codec writes them.
 */
final class StrictReading extends ValueDeserializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  /** Serializes a value in the same way as the codec. */
  private final transient Function<Object, String> json;

  /**
   * Maps each builder class to the class that it builds. If a bean has a builder, Jackson describes
   * only the builder to {@link #modifyDeserializer}, but the required properties are taken from the
   * bean's own class.
   */
  private final transient Map<Class<?>, Class<?>> builtTypes = new ConcurrentHashMap<>();

  StrictReading(Function<Object, String> json) {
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
    // Jackson itself checks the required parameters of a constructor, which covers records.
    if (deserializer instanceof BeanDeserializerBase && !description.getBeanClass().isRecord()) {
      Class<?> built =
          builtTypes.getOrDefault(description.getBeanClass(), description.getBeanClass());
      return new RequiredProperties(deserializer, built);
    }
    LogicalType kind = deserializer.logicalType();
    return kind == LogicalType.DateTime || kind == LogicalType.OtherScalar
        ? strictIfJdkType(description, deserializer)
        : deserializer;
  }

  /** Checks JDK enums too. Jackson would accept other texts than their names. */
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
        ? new ScalarDeserializer(deserializer)
        : deserializer;
  }

  /**
   * Deserializes a value, serializes it again, and rejects it if the new JSON differs from the
   * stored JSON. For example, a field may have changed from a Unix timestamp in milliseconds to
   * {@code Instant}. Jackson alone would silently read the stored number as seconds.
   */
  private final class ScalarDeserializer extends DelegatingDeserializer {

    ScalarDeserializer(ValueDeserializer<?> deserializer) {
      super(deserializer);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> deserializer) {
      return new ScalarDeserializer(deserializer);
    }

    /** Uses Jackson's own deserializer for a property that has an explicit {@code JsonFormat}. */
    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property) {
      ValueDeserializer<?> contextual = super.createContextual(context, property);
      return property == null
              || property
                  .findPropertyFormat(context.getConfig(), handledType())
                  .equals(context.getDefaultPropertyFormat(handledType()))
          ? contextual
          : ((ScalarDeserializer) contextual).getDelegatee();
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      // The comparison below needs a single token, so a JSON object is read unchecked.
      if (parser.hasToken(JsonToken.START_OBJECT)) {
        return super.deserialize(parser, context);
      }
      String text = parser.getString();
      String inputJson = parser.hasToken(JsonToken.VALUE_STRING) ? json.apply(text) : text;
      Object value = super.deserialize(parser, context);
      return json.apply(value).equals(inputJson)
          ? value
          : context.reportInputMismatch(
              this, "The stored value was serialized from a different type");
    }
  }
}
