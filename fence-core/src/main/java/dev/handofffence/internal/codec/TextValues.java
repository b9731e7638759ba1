package dev.handofffence.internal.codec;

import java.time.Month;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Function;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;

/**
 * Stores a {@code Locale} and a {@code Month} as their {@code toString()}, whatever their {@code
 * JsonFormat}. Jackson would write a language tag and a number, and cannot read all of these texts.
 */
final class TextValues {

  private TextValues() {}

  static void addTo(SimpleModule module) {
    module
        .addSerializer(Month.class, ToStringSerializer.instance)
        .addDeserializer(Month.class, new TextReader<>(Month.class, Month::valueOf))
        .addSerializer(Locale.class, ToStringSerializer.instance)
        .addDeserializer(Locale.class, new TextReader<>(Locale.class, TextValues::locale))
        .addKeySerializer(
            Locale.class,
            new ValueSerializer<>() {
              @Override
              public void serialize(Locale key, JsonGenerator json, SerializationContext context) {
                json.writeName(key.toString());
              }
            })
        .addKeyDeserializer(
            Locale.class,
            new KeyDeserializer() {
              @Override
              public Object deserializeKey(String key, DeserializationContext context) {
                return locale(key);
              }
            });
  }

  /** Reverses {@link Locale#toString}, which writes {@code sr_RS_variant_#Latn_u-nu-latn}. */
  private static Locale locale(String text) {
    String[] halves = text.split("_#", 2);
    String[] names = Arrays.copyOf(halves[0].split("_", 3), 3);
    Arrays.setAll(names, i -> names[i] == null ? "" : names[i]);
    Locale plain = Locale.of(names[0], names[1], names[2]);
    // Locale.of itself adds the extensions of ja_JP_JP and th_TH_TH.
    if (halves.length == 1 || plain.toString().equals(text)) {
      return plain;
    }
    Locale rest = Locale.forLanguageTag("und-" + halves[1].replace('_', '-'));
    Locale.Builder locale = new Locale.Builder().setLocale(plain).setScript(rest.getScript());
    rest.getExtensionKeys().forEach(key -> locale.setExtension(key, rest.getExtension(key)));
    return locale.build();
  }

  private static final class TextReader<T> extends StdScalarDeserializer<T> {

    private final Function<String, T> parse;

    TextReader(Class<T> type, Function<String, T> parse) {
      super(type);
      this.parse = parse;
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) {
      return parser.hasToken(JsonToken.VALUE_STRING)
          ? parse.apply(parser.getString())
          : context.reportInputMismatch(this, "Expected a string");
    }
  }
}
