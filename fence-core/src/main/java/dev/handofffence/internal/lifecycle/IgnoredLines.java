package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.store.KeyParts;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The references and provider keys in the lines of a report that were not recorded, and the parts
 * of keys in its texts. Such a line may be a payment, so its job is not absent from the report. The
 * job may be enqueued only later.
 *
 * <p>A report can have a fee for each of a million payments, so only 64-bit digests are kept. A
 * collision would refuse the release of a job, and never allow one.
 */
public final class IgnoredLines {

  private final long[] ids;
  private final long[] parts;

  private IgnoredLines(long[] ids, long[] parts) {
    this.ids = ids;
    this.parts = parts;
  }

  /**
   * Whether a line has the job's key or a part of it, or the reference of one of its operations.
   */
  public boolean name(Job job, UUID providerKey) {
    return has(ids, providerKey.toString())
        || hasInText(providerKey)
        || job.storedFacts()
            .map(Fact::reference)
            .filter(Objects::nonNull)
            .anyMatch(reference -> has(ids, reference));
  }

  /** Whether a text has a key, or a part of it. */
  public boolean hasInText(UUID providerKey) {
    return hasParts() && KeyParts.of(providerKey).anyMatch(part -> has(parts, part));
  }

  public boolean hasParts() {
    return parts.length > 0;
  }

  /** Whether no line was ignored. */
  public boolean isEmpty() {
    return ids.length == 0;
  }

  /** Returns a copy with more references and keys. */
  public IgnoredLines with(Stream<String> more) {
    return new IgnoredLines(
        sorted(LongStream.concat(Arrays.stream(ids), more.mapToLong(IgnoredLines::digest))), parts);
  }

  private static boolean has(long[] digests, String text) {
    return Arrays.binarySearch(digests, digest(text)) >= 0;
  }

  /** Sorts in place, because a stream would make another copy. */
  private static long[] sorted(LongStream digests) {
    long[] all = digests.toArray();
    Arrays.sort(all);
    return all;
  }

  /** FNV-1a, because the 32 bits of a string's hash code would collide in a large report. */
  private static long digest(String id) {
    return id.chars()
        .asLongStream()
        .reduce(0xCBF29CE484222325L, (hash, c) -> (hash ^ c) * 0x100000001B3L);
  }

  /** Collects the lines of one report. */
  public static final class Builder {
    private final LongStream.Builder ids = LongStream.builder();
    private final LongStream.Builder parts = LongStream.builder();

    /** Adds a reference, or a provider key in its canonical form. */
    public void add(String id) {
      ids.add(digest(id));
    }

    /** Adds one of the {@link KeyParts#in parts} of a text. */
    public void addPart(String part) {
      parts.add(digest(part));
    }

    public IgnoredLines build() {
      return new IgnoredLines(sorted(ids.build()), sorted(parts.build()));
    }
  }
}
