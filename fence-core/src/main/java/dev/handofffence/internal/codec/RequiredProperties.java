package dev.handofffence.internal.codec;

import java.lang.reflect.AnnotatedElement;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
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

/**
 * Rejects a JSON object that lacks a required property of a bean. Jackson checks this only for the
 * parameters of constructors and factory methods. This deserializer extends the check to setters,
 * fields and builders.
 *
 * <p>The codec omits a nullable Kotlin property whose value is null. If such a property is absent,
 * it is therefore read as null, and not as its default value.
 */
final class RequiredProperties extends DelegatingDeserializer {

  private final Class<?> valueType;
  private volatile @Nullable Properties properties;

  private record Properties(
      List<SettableBeanProperty> required, List<SettableBeanProperty> nullIfAbsent) {}

  RequiredProperties(ValueDeserializer<?> delegate, Class<?> valueType) {
    super(delegate);
    this.valueType = valueType;
  }

  @Override
  protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
    return new RequiredProperties(delegate, valueType);
  }

  @Override
  public Object deserialize(JsonParser parser, DeserializationContext context) {
    // A bean that is stored as a scalar or an array has no property names to check. For an object,
    // Jackson may have read past the opening brace already, for example to find its type.
    if (parser.currentToken().isScalarValue() || parser.hasToken(JsonToken.START_ARRAY)) {
      return super.deserialize(parser, context);
    } else if (parser.hasToken(JsonToken.START_OBJECT)) {
      parser.nextToken();
    }
    // Collect the property names, and buffer the object so that the delegate can still read it.
    Set<String> present = new HashSet<>();
    TokenBuffer buffer = context.bufferForInputBuffering(parser);
    buffer.writeStartObject();
    for (; parser.hasToken(JsonToken.PROPERTY_NAME); parser.nextToken()) {
      present.add(parser.currentName());
      buffer.copyCurrentStructure(parser);
    }
    for (SettableBeanProperty property : properties(context).nullIfAbsent) {
      if (isAbsent(property, present, context)) {
        buffer.writeNullProperty(property.getName());
      }
    }
    buffer.writeEndObject();

    for (SettableBeanProperty property : properties(context).required) {
      if (isAbsent(property, present, context)) {
        context.reportPropertyInputMismatch(
            handledType(),
            property.getName(),
            "Missing required property '%s'",
            property.getName());
      }
    }
    return super.deserialize(buffer.asParserOnFirstToken(context), context);
  }

  private static boolean isAbsent(
      SettableBeanProperty property, Set<String> present, DeserializationContext context) {
    return !present.contains(property.getName())
        && property.findAliases(context.getConfig()).stream()
            .noneMatch(alias -> present.contains(alias.getSimpleName()));
  }

  /** Classifies the bean's properties. The result is cached after the first call. */
  private Properties properties(DeserializationContext context) {
    Properties known = properties;
    if (known == null) {
      var type = context.constructType(valueType);
      var all = context.introspectBeanDescription(type).findProperties();
      known =
          new Properties(
              settable(all, RequiredProperties::isRequired),
              settable(all, property -> matches(property, KotlinProperties::isNullable)));
      properties = known;
    }
    return known;
  }

  private List<SettableBeanProperty> settable(
      List<BeanPropertyDefinition> all, Predicate<BeanPropertyDefinition> condition) {
    var delegate = (BeanDeserializerBase) getDelegatee();
    return all.stream()
        .filter(condition)
        .map(property -> delegate.findProperty(property.getFullName()))
        .filter(Objects::nonNull)
        .toList();
  }

  private static boolean matches(
      BeanPropertyDefinition property, Predicate<AnnotatedElement> condition) {
    return Stream.of(property.getGetter(), property.getField())
        .filter(Objects::nonNull)
        .anyMatch(member -> condition.test(member.getAnnotated()));
  }

  /**
   * Whether the JSON must have a property. It need not if the codec never writes the property,
   * because that has neither a getter nor a field, or is a reference back to the parent. Nor need
   * it if the property has a Kotlin default value or is declared as optional.
   */
  private static boolean isRequired(BeanPropertyDefinition property) {
    var reference = property.findReferenceType();
    return (property.hasGetter() || property.hasField())
        && (reference == null || !reference.isBackReference())
        && !matches(property, KotlinProperties::hasDefault)
        && Stream.of(property.getGetter(), property.getField(), property.getConstructorParameter())
            .filter(Objects::nonNull)
            .noneMatch(PayloadIntrospector::isOptional);
  }
}
