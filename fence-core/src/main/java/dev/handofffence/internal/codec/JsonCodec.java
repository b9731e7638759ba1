package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Member;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.ConstructorDetector;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.MutableCoercionConfig;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.LogicalType;
import tools.jackson.databind.util.ClassUtil;

/**
 * Reads and writes canonical JSON: properties, sets and maps are written in a deterministic order.
 * Fingerprints and provider keys are computed from these bytes, so they must never change. Where
 * the versions of Jackson differ, the settings restore what Jackson 2 wrote. Thread-safe.
 */
final class JsonCodec<T> {

  /** The maximum nesting depth. Stored payloads can be deeper than Jackson's default of 500. */
  private static final int MAX_DEPTH = 1000;

  /** The member that {@link #encodeWithClasses} adds. It is random, so that no payload has it. */
  static final String CLASS_PROPERTY = UUID.randomUUID().toString();

  /**
   * What a class declares about the properties that it does not write back as they were stored.
   *
   * @param unchecked the names that it reads without writing them, and those that its {@code
   *     JsonIgnoreProperties} keeps from being written or from being read
   * @param aliases maps each alias to the name of its property
   */
  record PropertyRules(Set<String> unchecked, Map<String, String> aliases) {
    static final PropertyRules NONE = new PropertyRules(Set.of(), Map.of());
  }

  private final Class<T> type;
  private final JsonMapper mapper;

  JsonCodec(Class<T> type) {
    this(type, Spelling.STANDARD);
  }

  private JsonCodec(Class<T> type, Spelling spelling) {
    this.type = type;
    SimpleModule module =
        new SimpleModule("handoff-fence")
            .setSerializerModifier(new Sorting(new CanonicalOrder(this::json)))
            .setDeserializerModifier(new StrictReading(this::json));
    TextValues.addTo(module);
    JsonMapper.Builder builder = builder();
    spelling.configure(builder, module);
    this.mapper = builder.addModule(module).build();
  }

  JsonCodec<T> with(Spelling spelling) {
    return new JsonCodec<>(type, spelling);
  }

  private static JsonMapper.Builder builder() {
    return JsonMapper.builder(factory())
        .configureForJackson2()
        .enable(MapperFeature.DETECT_PARAMETER_NAMES)
        .accessorNaming(new AccessorNaming())
        // Without the next two settings, Jackson would rename a getter's property to match a field
        // whose name differs only in the case of its first letters, and could use a constructor
        // with parameters although the bean has a default constructor.
        .disable(MapperFeature.FIX_FIELD_NAME_UPPER_CASE_PREFIX)
        .constructorDetector(
            ConstructorDetector.DEFAULT.withAllowImplicitWithDefaultConstructor(false))
        .annotationIntrospector(new PayloadIntrospector())
        // A later module takes precedence, so an application's module may support these types.
        .addModule(new SimpleModule("jackson-2-types").setDeserializers(new Jackson2Types()))
        .findAndAddModules()
        .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .disable(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST)
        .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
        .disable(
            DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
            DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS,
            DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
        .enable(
            DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
            DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .withCoercionConfigDefaults(JsonCodec::disableCoercion)
        .withCoercionConfig( // a BigDecimal with scale 0 is written as an integer
            BigDecimal.class,
            config -> config.setCoercion(CoercionInputShape.Integer, CoercionAction.TryConvert))
        .withCoercionConfig( // the empty string is a valid URI
            LogicalType.OtherScalar,
            config ->
                config.setCoercion(CoercionInputShape.EmptyString, CoercionAction.TryConvert));
  }

  /** Lifts the parser's size limits so that every payload that was enqueued can be read. */
  private static JsonFactory factory() {
    return JsonFactory.builderWithJackson2Defaults()
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(MAX_DEPTH)
                .maxNameLength(Integer.MAX_VALUE)
                .maxNumberLength(Integer.MAX_VALUE)
                .maxStringLength(Integer.MAX_VALUE)
                .build())
        .streamWriteConstraints(StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
        .build();
  }

  private static void disableCoercion(MutableCoercionConfig config) {
    for (CoercionInputShape shape : CoercionInputShape.values()) {
      config.setCoercion(shape, CoercionAction.Fail);
    }
  }

  /** Serializes a value of any type. */
  String json(Object value) {
    return CanonicalOrder.rememberingKeys(() -> mapper.writeValueAsString(value));
  }

  /**
   * Makes a field or getter accessible by reflection. The {@code setAccessible} call has to come
   * from Jackson, because a modular application opens its payload packages to Jackson and not to
   * this library.
   */
  static void makeAccessible(Member member) {
    ClassUtil.checkAndFixAccess(member, true);
  }

  /** Returns the fields and getters from which the named properties of a class are written. */
  List<Member> accessors(Class<?> bean) {
    List<Member> members = new ArrayList<>();
    var visitor = new JsonFormatVisitorWrapper.Base();
    mapper.acceptJsonFormatVisitor(bean, visitor); // the public way to get a serialization context
    visitor
        .getContext()
        .findValueSerializer(bean)
        .properties()
        .forEachRemaining(property -> members.add(property.getMember().getMember()));
    // A virtual property, as from @JsonAppend, has no field or method.
    members.removeIf(Objects::isNull);
    return members;
  }

  /**
   * Returns the rules of a class. {@code ignoreUnknown} is not among them, because it would also
   * cover a field that nobody had thought of when the class was written. Neither is a getter that
   * computes its value, even with {@code JsonIgnore}: a later release may store another value
   * there.
   */
  PropertyRules rules(Class<?> bean) {
    var config = mapper.deserializationConfig();
    var introspector = config.classIntrospectorInstance();
    var beanType = mapper.constructType(bean);
    var description =
        introspector.introspectForDeserialization(
            beanType, introspector.introspectClassAnnotations(beanType));
    Set<String> unchecked = new HashSet<>();
    Map<String, String> aliases = new HashMap<>();
    for (BeanPropertyDefinition property : description.findProperties()) {
      if (property.couldDeserialize() && !property.couldSerialize()) {
        unchecked.add(property.getName());
      }
      Stream.of(
              property.getField(),
              property.getGetter(),
              property.getSetter(),
              property.getConstructorParameter())
          .filter(Objects::nonNull)
          .flatMap(member -> Stream.ofNullable(member.getAnnotation(JsonAlias.class)))
          .flatMap(alias -> Stream.of(alias.value()))
          .forEach(alias -> aliases.put(alias, property.getName()));
    }
    var ignored = config.getDefaultPropertyIgnorals(bean, description.getClassInfo());
    if (ignored != null) {
      unchecked.addAll(ignored.findIgnoredForSerialization());
      unchecked.addAll(ignored.findIgnoredForDeserialization());
    }
    return new PropertyRules(unchecked, aliases);
  }

  /** Returns the property path of a failure, such as {@code .lines[].price}, without map keys. */
  static String path(Exception failure) {
    return failure instanceof JacksonException e
        ? e.getPath().stream()
            .map(step -> pathSegment(step.from(), step.getPropertyName()))
            .collect(Collectors.joining())
        : "";
  }

  /**
   * Formats one step of a {@link #path}. Map keys are omitted because they are application data.
   */
  static String pathSegment(@Nullable Object parent, @Nullable String property) {
    return property == null || parent == null || hasKeys(parent) ? "[]" : "." + property;
  }

  /** Whether an object or class takes the names of its properties from the data. */
  private static boolean hasKeys(Object parent) {
    Class<?> type = parent instanceof Class<?> named ? named : parent.getClass();
    return Map.class.isAssignableFrom(type)
        || Map.Entry.class.isAssignableFrom(type)
        || Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
            .flatMap(each ->
                Stream.<AnnotatedElement[]>of(each.getDeclaredFields(), each.getDeclaredMethods()))
            .flatMap(Stream::of)
            .anyMatch(member ->
                member.isAnnotationPresent(JsonAnySetter.class)
                    || member.isAnnotationPresent(JsonAnyGetter.class));
  }

  byte[] encode(T value) {
    return CanonicalOrder.rememberingKeys(() -> mapper.writeValueAsBytes(value));
  }

  T decode(byte[] bytes) {
    T value = mapper.readValue(bytes, type);
    if (value == null) {
      throw new IllegalArgumentException("A JSON payload or result must not be null");
    }
    return value;
  }

  /**
   * Like {@link #encode}, but gives each JSON object a {@link #CLASS_PROPERTY} with the name of the
   * class that has written it. A JSON tree counts as a {@code Map}.
   *
   * @param classes receives each of these classes
   */
  byte[] encodeWithClasses(T value, Consumer<Class<?>> classes) {
    var bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator =
        new JsonGeneratorDelegate(mapper.createGenerator(bytes), false) {
          @Override
          public JsonGenerator writeEndObject() {
            Object owner = currentValue();
            Class<?> written =
                owner == null || owner instanceof JsonNode ? Map.class : owner.getClass();
            classes.accept(written);
            writeStringProperty(CLASS_PROPERTY, written.getName());
            return super.writeEndObject();
          }
        }) {
      CanonicalOrder.rememberingKeys(() -> {
        mapper.writeValue(generator, value);
        return generator;
      });
    }
    return bytes.toByteArray();
  }

  /** Parses JSON into maps, lists and scalars, without rounding any number. */
  @Nullable Object tree(byte[] bytes) {
    return mapper
        .readerFor(Object.class)
        .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
        .readValue(bytes);
  }
}
