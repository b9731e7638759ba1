package dev.handofffence.internal.store;

import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;

/**
 * The ID of a batch's call (protocol section 8). It is the ID of the first member, with other
 * random bits at its end. That member's record lists the others, so the primary key of the handoffs
 * finds a file, and no job pays for another index.
 */
public record FileId(UUID value) {

  private static final long RANDOM_BITS = 0xFFFF_FFFFL;

  public static FileId issue(UUID firstMember, int random) {
    return new FileId(endingWith(firstMember, random));
  }

  /** Reads an ID as a bank may quote it, in capitals or with hyphens. Empty for any other text. */
  public static Optional<FileId> parse(String text) {
    String digits = text.strip().replace("-", "");
    if (!digits.matches("\\p{XDigit}{32}")) {
      return Optional.empty();
    }
    long high = HexFormat.fromHexDigitsToLong(digits, 0, 16);
    return Optional.of(new FileId(new UUID(high, HexFormat.fromHexDigitsToLong(digits, 16, 32))));
  }

  /** Returns the lowest ID that the first member can have. */
  public UUID lowestMember() {
    return endingWith(value, 0);
  }

  /** Returns the highest ID that the first member can have. */
  public UUID highestMember() {
    return endingWith(value, -1);
  }

  private static UUID endingWith(UUID id, long bits) {
    long low = (id.getLeastSignificantBits() & ~RANDOM_BITS) | (bits & RANDOM_BITS);
    return new UUID(id.getMostSignificantBits(), low);
  }

  /** Returns 32 hexadecimal digits, which fit the 35 characters of a SEPA message's ID. */
  @Override
  public String toString() {
    return value.toString().replace("-", "");
  }
}
