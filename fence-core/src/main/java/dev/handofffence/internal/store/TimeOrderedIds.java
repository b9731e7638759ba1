package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.UUID;

/**
 * Generates job IDs as version 7 UUIDs (RFC 9562): a millisecond timestamp and 74 random bits.
 *
 * <p>New IDs are adjacent in an index, which makes inserts cheaper. Retention scans only the IDs
 * whose timestamps are old enough. Those timestamps come from the application's clock. A wrong
 * clock can delay the removal of a job but cannot cause an early removal, because retention also
 * checks the database's timestamps.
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
    // The masks set the version (7) and the variant (binary 10).
    long high = (clock.millis() << 16) | 0x7000 | (bits.getLong() & 0x0FFF);
    long low = (bits.getLong() & 0x3FFF_FFFF_FFFF_FFFFL) | 0x8000_0000_0000_0000L;
    return new UUID(high, low);
  }
}
