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
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Makes Jackson 2 sort sets and maps with {@link CanonicalOrder} before it writes them. */
final class Jackson2Sorting extends BeanSerializerModifier {

  @Serial private static final long serialVersionUID = 1L;

  private final transient CanonicalOrder order;

  Jackson2Sorting(CanonicalOrder order) {
    this.order = order;
  }

  @Override
  public JsonSerializer<?> modifyCollectionSerializer(
      SerializationConfig config,
      CollectionType type,
      BeanDescription description,
      JsonSerializer<?> serializer) {
    JavaType list =
        config.getTypeFactory().constructCollectionType(List.class, type.getContentType());
    return type.isTypeOrSubTypeOf(Set.class) ? sorting(list, null) : serializer;
  }

  @Override
  public JsonSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription description,
      JsonSerializer<?> serializer) {
    return serializer instanceof MapSerializer ? sorting(type, serializer) : serializer;
  }

  /**
   * Returns a serializer that sorts a value and then writes it as the target type.
   *
   * @param serializer writes the sorted value. It is null for a set, which is sorted into a list,
   *     so that Jackson looks up the serializer for that list.
   */
  private JsonSerializer<?> sorting(JavaType targetType, @Nullable JsonSerializer<?> serializer) {
    StdConverter<Object, Object> converter =
        new StdConverter<>() {
          @Override
          public Object convert(Object value) {
            return order.sort(value);
          }
        };
    return new StdDelegatingSerializer(converter, targetType, serializer);
  }
}
