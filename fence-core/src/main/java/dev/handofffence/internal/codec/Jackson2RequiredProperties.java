package dev.handofffence.internal.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.io.Serial;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a JSON object that lacks a required property of a bean. Jackson 2 checks this only for
 * the parameters of constructors and factory methods. This deserializer extends the check to
 * setters, fields and builders.
 */
final class Jackson2RequiredProperties extends DelegatingDeserializer {

  @Serial private static final long serialVersionUID = 1L;

  private final Class<?> valueType;
  private transient volatile @Nullable List<SettableBeanProperty> required;

  Jackson2RequiredProperties(JsonDeserializer<?> delegate, Class<?> valueType) {
    super(delegate);
    this.valueType = valueType;
  }

  @Override
  protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
    return new Jackson2RequiredProperties(delegate, valueType);
  }

  @Override
  public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
    if (parser.currentToken().isScalarValue() || parser.hasToken(JsonToken.START_ARRAY)) {
      return super.deserialize(parser, context);
    } else if (parser.hasToken(JsonToken.START_OBJECT)) {
      parser.nextToken();
    }
    // Collect the property names, and buffer the object so that the delegate can still read it.
    Set<String> present = new HashSet<>();
    TokenBuffer buffer = context.bufferForInputBuffering(parser);
    buffer.writeStartObject();
    for (; parser.hasToken(JsonToken.FIELD_NAME); parser.nextToken()) {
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
    return super.deserialize(buffer.asParserOnFirstToken(), context);
  }

  /** Returns the bean's required properties, which are cached after the first call. */
  private List<SettableBeanProperty> required(DeserializationContext context) {
    List<SettableBeanProperty> properties = required;
    if (properties == null) {
      var delegate = (BeanDeserializerBase) getDelegatee();
      var type = context.constructType(valueType);
      properties =
          context.getConfig().introspect(type).findProperties().stream()
              .filter(Jackson2RequiredProperties::isRequired)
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
            .noneMatch(Jackson2Introspector::isOptional);
  }
}
