package dev.handofffence.internal.codec;

import java.io.Serial;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.MapSerializer;
import tools.jackson.databind.ser.std.StdDelegatingSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;
import tools.jackson.databind.util.StdConverter;

/** Serializes sets and maps in {@link CanonicalOrder}. */
final class Jackson3Order extends ValueSerializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  private final transient CanonicalOrder order;

  Jackson3Order(CanonicalOrder order) {
    this.order = order;
  }

  @Override
  public ValueSerializer<?> modifyCollectionSerializer(
      SerializationConfig config,
      CollectionType type,
      BeanDescription.Supplier description,
      ValueSerializer<?> serializer) {
    return type.isTypeOrSubTypeOf(Set.class)
        ? converting(
            set -> order.of((Set<?>) set),
            config.getTypeFactory().constructCollectionType(List.class, type.getContentType()),
            null)
        : serializer;
  }

  @Override
  public ValueSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription.Supplier description,
      ValueSerializer<?> serializer) {
    return serializer instanceof MapSerializer
        ? converting(map -> order.of((Map<?, ?>) map), type, serializer)
        : serializer;
  }

  @SuppressWarnings("deprecation") // Jackson 3.0, used by Spring Boot 4.0, lacks the replacement
  private static ValueSerializer<?> converting(
      Function<Object, ?> conversion,
      JavaType targetType,
      @Nullable ValueSerializer<?> serializer) {
    StdConverter<Object, Object> converter =
        new StdConverter<>() {
          @Override
          public Object convert(Object value) {
            return conversion.apply(value);
          }
        };
    return new StdDelegatingSerializer(converter, targetType, serializer, null);
  }
}
