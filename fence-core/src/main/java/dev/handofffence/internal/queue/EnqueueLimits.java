package dev.handofffence.internal.queue;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;

/**
 * Limits that acceptance checks before any SQL.
 *
 * @param maxPayloadBytes 1 byte to 64 MiB
 */
public record EnqueueLimits(int maxPayloadBytes) {

  /** One mebibyte: a job carries references, not documents. */
  public static final int STANDARD_PAYLOAD_BYTES = 1 << 20;

  private static final int LARGEST_PAYLOAD_BYTES = 64 << 20;

  public EnqueueLimits {
    if (maxPayloadBytes < 1 || maxPayloadBytes > LARGEST_PAYLOAD_BYTES) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "maxPayloadBytes is " + maxPayloadBytes + "; allowed are 1 to " + LARGEST_PAYLOAD_BYTES);
    }
  }

  public static EnqueueLimits standard() {
    return new EnqueueLimits(STANDARD_PAYLOAD_BYTES);
  }
}
