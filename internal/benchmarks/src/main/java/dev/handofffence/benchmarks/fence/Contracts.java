package dev.handofffence.benchmarks.fence;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.IntStream;

/** What the benchmarks accept. */
final class Contracts {

  static final String NAME = "bench-job";

  private static final int USUAL_SCOPES = 10;

  private Contracts() {}

  static WorkContract<String, String> job(Execution execution) {
    return WorkContract.of(NAME, String.class, String.class, execution.safety());
  }

  static List<String> scopes() {
    return IntStream.range(0, Integer.getInteger("bench.scopes", USUAL_SCOPES))
        .mapToObj(number -> "tenant-" + number)
        .toList();
  }

  static WorkRequest<String, String> request(WorkContract<String, String> job, String payload) {
    return job.request(key(), payload);
  }

  /** Random keys lie anywhere in a large index; those that begin with a time lie together. */
  private static String key() {
    String random = UUID.randomUUID().toString();
    return Boolean.getBoolean("bench.orderedKeys")
        ? String.format(Locale.ROOT, "%016x", System.nanoTime()) + random.substring(16)
        : random;
  }
}
