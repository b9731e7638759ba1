package dev.handofffence.internal.codec;

import dev.handofffence.PayloadCodec;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.MalformedInputException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Factories for the built-in codecs. */
public final class PayloadCodecs {

  /** The format name for {@code Void} results. */
  public static final String NONE = "none";

  /** The format name for JSON. */
  public static final String JSON = "json";

  private PayloadCodecs() {}

  /**
   * Returns the codec for a class. All types except {@code String}, {@code byte[]} and {@code Void}
   * use JSON.
   */
  @SuppressWarnings("unchecked") // guarded by the class comparisons
  public static <T> PayloadCodec<T> of(Class<T> type) {
    if (type == String.class) {
      return (PayloadCodec<T>) text();
    } else if (type == byte[].class) {
      return (PayloadCodec<T>) bytes();
    }
    return json(type);
  }

  /** Returns a decode-only codec that converts payloads from another version. */
  public static <O, P> PayloadCodec<P> upgraded(PayloadCodec<O> old, Function<O, P> upgrade) {
    return new PayloadCodec<>() {
      @Override
      public String format() {
        return old.format();
      }

      @Override
      public byte[] encode(P value) {
        throw new UnsupportedOperationException("An upgrade codec can only decode");
      }

      @Override
      public P decode(byte[] bytes) throws Exception {
        return upgrade.apply(old.decode(bytes));
      }
    };
  }

  /**
   * Returns a canonical JSON codec, using Jackson 3 if available and Jackson 2 otherwise. Both
   * produce the same bytes.
   *
   * <p>If a class changes while jobs are queued, unknown fields are ignored, missing fields are
   * rejected unless they are {@link OptionalFields}, and values are never coerced to another type.
   * Encoding rejects a value that would not be read back unchanged.
   *
   * @throws IllegalStateException if Jackson is not available
   */
  @SuppressWarnings("unchecked") // guarded by the class comparison
  public static <T> PayloadCodec<T> json(Class<T> type) {
    if (type == Void.class) {
      return (PayloadCodec<T>) none();
    } else if (isPresent("tools.jackson.databind.json.JsonMapper")) {
      return new VerifyingCodec<>(type, new Jackson3Codec<>(type));
    } else if (isPresent("com.fasterxml.jackson.databind.json.JsonMapper")) {
      return new VerifyingCodec<>(type, new Jackson2Codec<>(type));
    }
    throw new IllegalStateException(
        "JSON payloads require Jackson. Add tools.jackson.core:jackson-databind or"
            + " com.fasterxml.jackson.core:jackson-databind, or supply a custom PayloadCodec.");
  }

  private static boolean isPresent(String className) {
    try {
      Class.forName(className, false, PayloadCodecs.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  static <T> T notNull(@Nullable T value) {
    if (value == null) {
      throw new IllegalArgumentException("A JSON payload or result must not be null");
    }
    return value;
  }

  public static PayloadCodec<String> text() {
    return TextCodec.INSTANCE;
  }

  public static PayloadCodec<byte[]> bytes() {
    return BytesCodec.INSTANCE;
  }

  public static PayloadCodec<Void> none() {
    return NoneCodec.INSTANCE;
  }

  private enum NoneCodec implements PayloadCodec<Void> {
    INSTANCE;

    @Override
    public String format() {
      return NONE;
    }

    @Override
    public byte[] encode(Void value) {
      return new byte[0];
    }

    @Override
    public Void decode(byte[] bytes) {
      throw new IllegalStateException("A Void result cannot be decoded");
    }
  }

  private enum TextCodec implements PayloadCodec<String> {
    INSTANCE;

    @Override
    public String format() {
      return "text";
    }

    /**
     * Detects malformed input by decoding the result, which is faster than a {@code
     * CharsetEncoder}.
     */
    @Override
    public byte[] encode(String value) throws CharacterCodingException {
      byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
      if (!value.equals(new String(bytes, StandardCharsets.UTF_8))) {
        throw new MalformedInputException(1);
      }
      return bytes;
    }

    @Override
    public String decode(byte[] bytes) throws CharacterCodingException {
      String value = new String(bytes, StandardCharsets.UTF_8);
      if (!Arrays.equals(bytes, value.getBytes(StandardCharsets.UTF_8))) {
        throw new MalformedInputException(1);
      }
      return value;
    }
  }

  private enum BytesCodec implements PayloadCodec<byte[]> {
    INSTANCE;

    @Override
    public String format() {
      return "bytes";
    }

    @Override
    public byte[] encode(byte[] value) {
      return value.clone();
    }

    @Override
    public byte[] decode(byte[] bytes) {
      return bytes.clone();
    }
  }
}
