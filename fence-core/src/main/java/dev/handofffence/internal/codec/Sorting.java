package dev.handofffence.internal.codec;

import java.io.Serial;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.MapSerializer;
import tools.jackson.databind.ser.std.StdConvertingSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;
import tools.jackson.databind.util.StdConverter;

/**
 * Makes Jackson sort sets and maps with {@link CanonicalOrder} before it writes them. A job's
 * fingerprint is computed from the bytes of its payload, so equal payloads must have the same bytes
 * whatever their iteration order.
 */
final class Sorting extends ValueSerializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  private final transient CanonicalOrder order;

  Sorting(CanonicalOrder order) {
    this.order = order;
  }

  @Override
  public ValueSerializer<?> modifyCollectionSerializer(
      SerializationConfig config,
      CollectionType type,
      BeanDescription.Supplier description,
      ValueSerializer<?> serializer) {
    JavaType list =
        config.getTypeFactory().constructCollectionType(List.class, type.getContentType());
    return type.isTypeOrSubTypeOf(Set.class) ? sorting(list, null) : serializer;
  }

  @Override
  public ValueSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription.Supplier description,
      ValueSerializer<?> serializer) {
    return serializer instanceof MapSerializer ? sorting(type, serializer) : serializer;
  }

  /** Returns a serializer that sorts a value and then writes it as the target type. */
  private ValueSerializer<?> sorting(JavaType targetType, @Nullable ValueSerializer<?> serializer) {
    StdConverter<Object, Object> converter =
        new StdConverter<>() {
          @Override
          public Object convert(Object value) {
            return order.sort(value);
          }
        };
    return new StdConvertingSerializer(converter, targetType, serializer, null);
  }
}
