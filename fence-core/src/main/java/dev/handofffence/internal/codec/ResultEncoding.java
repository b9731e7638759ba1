package dev.handofffence.internal.codec;

import dev.handofffence.PayloadCodec;
import dev.handofffence.internal.log.Failures;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What can be stored of a job's result. A payload that does not decode to its original value is
 * refused when the job is enqueued. A result cannot be refused, because its effect has already
 * happened. It is therefore stored even if it decodes to another value (<em>changed</em>). If it is
 * too large, or cannot be encoded or decoded, the success is recorded without it
 * (<em>dropped</em>).
 *
 * @param bytes null if there is no result, or it is dropped
 * @param defect why the result was changed or dropped; null if it is stored as it is
 */
@SuppressWarnings("ArrayRecordComponent") // The array is never modified or compared.
public record ResultEncoding(byte @Nullable [] bytes, @Nullable ResultDefect defect) {

  /**
   * Encodes a result, if there is one. Never throws. Only the built-in codecs are checked by
   * reading it back.
   */
  public static <R> ResultEncoding of(PayloadCodec<R> codec, @Nullable R result, int maxBytes) {
    if (result == null) {
      return new ResultEncoding(null, null);
    }
    try {
      ResultEncoding encoding = encode(codec, result);
      byte[] bytes = encoding.bytes;
      return bytes == null || bytes.length <= maxBytes
          ? encoding
          : dropped(
              result,
              "result_too_large",
              "it has %d bytes, but maxPayloadBytes is %d.".formatted(bytes.length, maxBytes));
    } catch (Throwable e) { // including Errors: the effect has happened
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      return failed(result, e);
    }
  }

  /**
   * Drops a result because of an exception. The exception's message is left out, because it may
   * quote the result.
   */
  public static ResultEncoding failed(Object result, Throwable failure) {
    return unencodable(result, Failures.describe(failure) + ".");
  }

  /** Drops a result because its job was enqueued with another result format. */
  public static ResultEncoding inOtherFormat(Object result, String format, String ofJob) {
    return unencodable(
        result, "it has the format %s, but the job has %s.".formatted(format, ofJob));
  }

  private static <R> ResultEncoding encode(PayloadCodec<R> codec, R result) throws Exception {
    if (codec instanceof VerifyingCodec<R> json) {
      return json.encodeResult(result);
    } else if (PayloadCodecs.isText(codec) && result instanceof String text) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      return text.equals(new String(bytes, StandardCharsets.UTF_8))
          ? new ResultEncoding(bytes, null)
          : changed(result, bytes, "each unpaired surrogate was replaced with a question mark.");
    }
    return new ResultEncoding(codec.encode(result).clone(), null);
  }

  static ResultEncoding changed(Object result, byte[] bytes, String reason) {
    return new ResultEncoding(
        bytes,
        new ResultDefect(result.getClass(), /* isDropped= */ false, "result_changed", reason));
  }

  static ResultEncoding unencodable(Object result, String reason) {
    return dropped(result, "result_unencodable", reason);
  }

  private static ResultEncoding dropped(Object result, String code, String reason) {
    return new ResultEncoding(
        null, new ResultDefect(result.getClass(), /* isDropped= */ true, code, reason));
  }
}
