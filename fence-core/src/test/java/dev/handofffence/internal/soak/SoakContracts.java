package dev.handofffence.internal.soak;

import dev.handofffence.Limit;
import dev.handofffence.PayloadCodec;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Declarations;
import dev.handofffence.internal.codec.PayloadCodecs;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Defines the soak test's contracts: one per provider safety and three for batches, with short
 * leases and retry delays. Each simulated deployment changes the retry policy and lease duration,
 * and writes payloads that earlier deployments cannot decode.
 */
final class SoakContracts {

  private static final Provider LIMITED_PROVIDER =
      Provider.named("bank")
          .limit(Limit.concurrency(6).andRate(20, Duration.ofSeconds(1)))
          .limitPerScope(Limit.concurrency(3));

  static final String BATCH = "soak.batch";

  /** Its bank lists the refusal of a copy together with the outcome of the original. */
  static final String FILE = "soak.file";

  /**
   * Its bank refuses a copy before it pays the original. Workers of the previous release do not run
   * it, because they end a job with its first decline.
   */
  static final String COPY_FIRST = "soak.copy-first";

  static final List<String> BATCHES = List.of(BATCH, FILE, COPY_FIRST);

  private SoakContracts() {}

  static WorkContract<String, String> batchContract(String name, int deployment) {
    return contract(name, ProviderSafety.RECONCILE_BEFORE_RETRY, deployment)
        .sendTimeLimit(Duration.ofSeconds(2));
  }

  private static WorkContract<String, String> contract(
      String name, ProviderSafety safety, int deployment) {
    return Declarations.withWindow(
            WorkContract.of(name, new Payload(deployment), PayloadCodecs.text(), safety))
        .retryPolicy(
            RetryPolicy.maxAttempts(5 + deployment % 3)
                .backoff(Duration.ofMillis(20), Duration.ofMillis(500))
                .maxAge(Duration.ofSeconds(90)))
        .timeout(Duration.ofSeconds(10))
        .leaseDuration(Duration.ofMillis(800 + 200 * (deployment % 2)));
  }

  static WorkContract<String, String> testContract(ProviderSafety safety, int deployment) {
    WorkContract<String, String> contract =
        contract("soak." + safety.name().toLowerCase(Locale.ROOT), safety, deployment);
    return switch (safety) {
      case IDEMPOTENT -> contract;
      case PROVIDER_KEYED -> contract.provider(LIMITED_PROVIDER);
      // The default cooldown would take up most of a run.
      case RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION ->
          contract.provider(
              Provider.named(contract.name()).circuitBreaker(5, Duration.ofMillis(100)));
    };
  }

  /** Encodes text with the deployment number as a prefix. */
  private record Payload(int deployment) implements PayloadCodec<String> {

    @Override
    public String format() {
      return "versioned-text";
    }

    @Override
    public byte[] encode(String value) {
      return (deployment + ":" + value).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String decode(byte[] bytes) {
      String[] parts = new String(bytes, StandardCharsets.UTF_8).split(":", 2);
      if (Integer.parseInt(parts[0]) > deployment) {
        throw new IllegalArgumentException("This payload was written by a later deployment");
      }
      return parts[1];
    }
  }
}
