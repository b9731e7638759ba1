package dev.handofffence.internal.codec;

import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.util.TokenBuffer;

/** Enforces required properties for setters, fields and builders. Jackson checks only creators. */
final class Jackson3Beans extends DelegatingDeserializer {

  private final Class<?> valueType;
  private volatile @Nullable List<SettableBeanProperty> required;

  Jackson3Beans(ValueDeserializer<?> delegate, Class<?> valueType) {
    super(delegate);
    this.valueType = valueType;
  }

  @Override
  protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
    return new Jackson3Beans(delegate, valueType);
  }

  @Override
  public Object deserialize(JsonParser parser, DeserializationContext context) {
    if (parser.currentToken().isScalarValue() || parser.hasToken(JsonToken.START_ARRAY)) {
      return super.deserialize(parser, context);
    } else if (parser.hasToken(JsonToken.START_OBJECT)) {
      parser.nextToken();
    }
    Set<String> present = new HashSet<>();
    TokenBuffer buffer = context.bufferForInputBuffering(parser);
    buffer.writeStartObject();
    for (; parser.hasToken(JsonToken.PROPERTY_NAME); parser.nextToken()) {
      present.add(parser.currentName());
      buffer.copyCurrentStructure(parser);
    }
    buffer.writeEndObject();
    for (SettableBeanProperty property : required(context)) {
      if (!present.contains(property.getName())
          && property.findAliases(context.getConfig()).stream()
              .noneMatch(alias -> present.contains(alias.getSimpleName()))) {
        context.reportPropertyInputMismatch(
            handledType(),
            property.getName(),
            "Missing required property '%s'",
            property.getName());
      }
    }
    return super.deserialize(buffer.asParserOnFirstToken(context), context);
  }

  private List<SettableBeanProperty> required(DeserializationContext context) {
    List<SettableBeanProperty> properties = required;
    if (properties == null) {
      var delegate = (BeanDeserializerBase) getDelegatee();
      var type = context.constructType(valueType);
      properties =
          context.introspectBeanDescription(type).findProperties().stream()
              .filter(Jackson3Beans::isRequired)
              .map(property -> delegate.findProperty(property.getFullName()))
              .filter(Objects::nonNull)
              .toList();
      required = properties;
    }
    return properties;
  }

  private static boolean isRequired(BeanPropertyDefinition property) {
    var reference = property.findReferenceType();
    return (property.hasGetter() || property.hasField())
        && (reference == null || !reference.isBackReference())
        && Stream.of(property.getGetter(), property.getField(), property.getConstructorParameter())
            .filter(Objects::nonNull)
            .noneMatch(Jackson3Fields::isOptional);
  }
}
