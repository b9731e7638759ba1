package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.LongStream;

/**
 * The references and provider keys in the lines of a report that were not recorded. Such a line may
 * be a payment, so its job is not absent from the report. The job may be enqueued only later.
 *
 * <p>A report can have a fee for each of a million payments, so only 64-bit digests are kept. A
 * collision would refuse the release of a job, and never allow one.
 */
public final class IgnoredLines {

  private final long[] digests;

  private IgnoredLines(long[] digests) {
    this.digests = digests;
  }

  /** Whether a line has the job's provider key, or the reference of one of its operations. */
  public boolean name(Job job, UUID providerKey) {
    return contains(providerKey.toString())
        || job.storedFacts().map(Fact::reference).filter(Objects::nonNull).anyMatch(this::contains);
  }

  public boolean isEmpty() {
    return digests.length == 0;
  }

  /** Returns a builder that begins with these lines. */
  public Builder toBuilder() {
    Builder builder = new Builder();
    Arrays.stream(digests).forEach(builder.digests);
    return builder;
  }

  private boolean contains(String id) {
    return Arrays.binarySearch(digests, digest(id)) >= 0;
  }

  /** FNV-1a, because the 32 bits of a string's hash code would collide in a large report. */
  private static long digest(String id) {
    return id.chars()
        .asLongStream()
        .reduce(0xCBF29CE484222325L, (hash, c) -> (hash ^ c) * 0x100000001B3L);
  }

  /** Collects the lines of one report. */
  public static final class Builder {
    private final LongStream.Builder digests = LongStream.builder();

    /** Adds a reference, or a provider key in its canonical form. */
    public void add(String id) {
      digests.add(digest(id));
    }

    public IgnoredLines build() {
      return new IgnoredLines(digests.build().sorted().toArray());
    }
  }
}
