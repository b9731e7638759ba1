package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * The body of one webhook request. It is read into memory in chunks before its signature can be
 * checked. Anyone can send one, so all bodies in this JVM together may take only 32 MiB. Half of
 * that is reserved for the first chunk of each body, so that large bodies cannot crowd out ordinary
 * events.
 */
final class Delivery implements AutoCloseable {

  static final int CHUNK_BYTES = 32 << 10;
  static final int MAX_BYTES = 1 << 20;
  private static final Semaphore FIRST_CHUNKS = new Semaphore((16 << 20) / CHUNK_BYTES);
  private static final Semaphore FURTHER_CHUNKS = new Semaphore((16 << 20) / CHUNK_BYTES);

  enum Result {
    COMPLETE,
    TOO_LARGE,
    NO_MEMORY
  }

  private final List<byte[]> chunks = new ArrayList<>();
  private final List<Semaphore> reservations = new ArrayList<>();

  Result read(InputStream body) throws IOException {
    while (chunks.size() * CHUNK_BYTES < MAX_BYTES) {
      Semaphore pool = chunks.isEmpty() ? FIRST_CHUNKS : FURTHER_CHUNKS;
      if (!pool.tryAcquire()) {
        return Result.NO_MEMORY;
      }
      reservations.add(pool);
      byte[] chunk = new byte[CHUNK_BYTES];
      int length = body.readNBytes(chunk, 0, CHUNK_BYTES);
      chunks.add(length == CHUNK_BYTES ? chunk : Arrays.copyOf(chunk, length));
      if (length < CHUNK_BYTES) {
        return Result.COMPLETE;
      }
    }
    return Result.TOO_LARGE;
  }

  boolean isSigned(Signature signature, String secret) {
    return signature.matches(secret, chunks);
  }

  String text() {
    var all = new ByteArrayOutputStream();
    chunks.forEach(all::writeBytes);
    return all.toString(UTF_8);
  }

  @Override
  public void close() {
    reservations.forEach(Semaphore::release);
  }
}
