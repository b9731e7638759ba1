package dev.handofffence.soak;

import dev.handofffence.PayloadCodec;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.codec.PayloadCodecs;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;

/**
 * The contracts of the soak, one for each provider safety; leases are short, retries are soon. Each
 * deployment has other policies, and payloads that earlier ones cannot read.
 */
final class SoakWork {

  private SoakWork() {}

  static WorkContract<String, String> definition(ProviderSafety safety, int deployment) {
    return WorkContract.of(
            "soak." + safety.name().toLowerCase(Locale.ROOT),
            new Payload(deployment),
            PayloadCodecs.text(),
            safety)
        .retryPolicy(
            RetryPolicy.maxAttempts(5 + deployment % 3)
                .backoff(Duration.ofMillis(20), Duration.ofMillis(500))
                .maxAge(Duration.ofSeconds(90)))
        .timeout(Duration.ofSeconds(10))
        .leaseDuration(Duration.ofMillis(800 + 200 * (deployment % 2)))
        .notifyOnCompletion();
  }

  /** A text behind the number of the deployment that wrote it. */
  private record Payload(int deployment) implements PayloadCodec<String> {

    @Override
    public String format() {
      return "notice";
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
