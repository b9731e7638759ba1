package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.UUID;

/**
 * Makes version 7 uuids (RFC 9562): milliseconds, then 74 random bits.
 *
 * <p>New rows land at the end of their indexes instead of all over them, and retention passes over
 * those that are too young. The store's clock decides what is old enough to be removed: a clock of
 * this machine that is ahead only delays it.
 */
public final class TimeOrderedIds {

  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();

  public TimeOrderedIds(InstantSource clock) {
    this.clock = clock;
  }

  public UUID next() {
    ByteBuffer bits = ByteBuffer.allocate(2 * Long.BYTES);
    random.nextBytes(bits.array());
    long high = (clock.millis() << 16) | 0x7000 | (bits.getLong() & 0x0FFF);
    long low = (bits.getLong() & 0x3FFF_FFFF_FFFF_FFFFL) | 0x8000_0000_0000_0000L;
    return new UUID(high, low);
  }
}
