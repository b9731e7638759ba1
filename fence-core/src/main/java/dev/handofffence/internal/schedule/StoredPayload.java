package dev.handofffence.internal.schedule;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.WorkReader;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The payload of a schedule, which a {@link TimedDecoder} decodes. A failure is thrown only when a
 * run needs the payload. Thread-safe.
 */
final class StoredPayload<P> {
  private final WorkContract<P, ?> contract;
  private final String version;
  private final String format;
  private final byte[] bytes;
  private final CompletableFuture<P> decoded = new CompletableFuture<>();

  /** Identifies the input of a codec. */
  record Call(String contractVersion, ByteBuffer payload) {}

  StoredPayload(WorkContract<P, ?> contract, String version, String format, byte[] bytes) {
    this.contract = contract;
    this.version = version;
    this.format = format;
    this.bytes = bytes;
  }

  static <P> StoredPayload<P> of(
      WorkContract<P, ?> contract, StoredSchedule schedule, StoreCipher cipher) {
    String version = schedule.contractVersion();
    try {
      return new StoredPayload<>(
          contract, version, schedule.payloadFormat(), schedule.payload(cipher));
    } catch (RuntimeException e) {
      var unreadable =
          new StoredPayload<>(contract, version, schedule.payloadFormat(), new byte[0]);
      unreadable.decoded.completeExceptionally(e);
      return unreadable;
    }
  }

  Call call() {
    return new Call(contract.name() + "/" + version, ByteBuffer.wrap(bytes));
  }

  /** Whether the payload has been decoded, or has failed. */
  boolean isDone() {
    return decoded.isDone();
  }

  /** Calls the codec and any upgrade on this thread. */
  void decode() {
    try {
      decoded.complete(WorkReader.payload(contract, version, format, bytes));
    } catch (FenceException e) {
      decoded.completeExceptionally(e);
    } catch (RuntimeException | Error e) {
      fail("its codec failed", e);
    }
  }

  void fail(String detail, Throwable cause) {
    decoded.completeExceptionally(new FenceException(Problem.CONTRACT_UNAVAILABLE, detail, cause));
  }

  /** Returns a request of the contract's current version. The payload must be {@link #isDone}. */
  WorkRequest<P, ?> request(String key) {
    try {
      return contract.request(key, decoded.join());
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
