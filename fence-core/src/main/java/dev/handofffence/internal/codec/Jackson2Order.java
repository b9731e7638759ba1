package dev.handofffence.internal.codec;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.MapSerializer;
import com.fasterxml.jackson.databind.ser.std.StdDelegatingSerializer;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import com.fasterxml.jackson.databind.util.StdConverter;
import java.io.Serial;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serializes sets and maps in {@link CanonicalOrder}. */
final class Jackson2Order extends BeanSerializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  private final transient CanonicalOrder order;

  Jackson2Order(CanonicalOrder order) {
    this.order = order;
  }

  @Override
  public JsonSerializer<?> modifyCollectionSerializer(
      SerializationConfig config,
      CollectionType type,
      BeanDescription description,
      JsonSerializer<?> serializer) {
    return type.isTypeOrSubTypeOf(Set.class)
        ? converting(
            set -> order.of((Set<?>) set),
            config.getTypeFactory().constructCollectionType(List.class, type.getContentType()),
            null)
        : serializer;
  }

  @Override
  public JsonSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription description,
      JsonSerializer<?> serializer) {
    return serializer instanceof MapSerializer
        ? converting(map -> order.of((Map<?, ?>) map), type, serializer)
        : serializer;
  }

  private static JsonSerializer<?> converting(
      Function<Object, ?> conversion, JavaType targetType, @Nullable JsonSerializer<?> serializer) {
    StdConverter<Object, Object> converter =
        new StdConverter<>() {
          @Override
          public Object convert(Object value) {
            return conversion.apply(value);
          }
        };
    return new StdDelegatingSerializer(converter, targetType, serializer);
  }
}
