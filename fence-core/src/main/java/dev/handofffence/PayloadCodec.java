package dev.handofffence;

/**
 * Serializes payloads and results. Implementations must be thread-safe and deterministic, because a
 * job's identity and provider key depend on the bytes. Enqueueing encodes a payload twice, and
 * fails with {@link Problem#INVALID_REQUEST} if the results differ. To encrypt data, use {@link
 * Encryption} instead of a codec.
 *
 * <h2>Results</h2>
 *
 * <p>By the time a result is encoded, the effect has already happened. The success is therefore
 * recorded, whoever reports it, even if the result has one of these problems:
 *
 * <ul>
 *   <li>{@code result_changed}: the result is read back with a difference, such as a {@code Long}
 *       in an {@code Object} field that becomes an {@code Integer}. It is stored with that
 *       difference.
 *   <li>{@code result_unencodable}: the result cannot be encoded or read back, and is dropped.
 *   <li>{@code result_too_large}: the result exceeds the size limit, and is dropped.
 * </ul>
 *
 * <p>The log and the job's errors then name the type and the reason ({@link
 * Problem#RESULT_INVALID}), and the test kit fails the test. Keep documents, such as a label's PDF,
 * out of results. Return the provider's ID as the reference, which is stored even if the result is
 * dropped.
 *
 * <p>An operator can enter a result only if its type is {@code String}, because the console and the
 * CLI do not have your classes. Such a result is optional, and has no size limit.
 *
 * <h2>Classes that were written for Jackson 2</h2>
 *
 * <p>The default JSON codec uses Jackson 3, which would ignore the annotations in {@code
 * com.fasterxml.jackson.databind.annotation}, such as {@code JsonNaming}. The library therefore
 * refuses them, and also Jackson 2's own classes, such as its {@code JsonNode}. Enqueueing fails,
 * queued jobs wait, and results are dropped until you use their successors from {@code
 * tools.jackson.databind}.
 *
 * <p>A missing module or annotation jar can also change how a payload is read. A job then waits,
 * because a worker encodes each JSON payload again and compares it with the stored one. That cannot
 * reveal a module that reads and writes the same text with another meaning. Custom codecs are not
 * checked in this way.
 *
 * @param <T> the value type
 */
public interface PayloadCodec<T> {

  /** {@return the format name stored with each job: 1 to 50 characters from {@code a-z 0-9 -}} */
  String format();

  /**
   * Serializes a value.
   *
   * @param value the payload or result
   * @return the bytes to store
   * @throws Exception if encoding fails. If the value is a payload, enqueueing fails with {@link
   *     Problem#INVALID_REQUEST}. If it is a result, the job succeeds without it ({@link
   *     Problem#RESULT_INVALID})
   */
  byte[] encode(T value) throws Exception;

  /**
   * Deserializes a value.
   *
   * @param bytes the output of {@link #encode}, possibly from an earlier application version
   * @return the payload or result
   * @throws Exception if decoding fails; the job is requeued for other workers, and needs attention
   *     after ten consecutive failures ({@link Problem#CONTRACT_UNAVAILABLE})
   */
  T decode(byte[] bytes) throws Exception;
}
