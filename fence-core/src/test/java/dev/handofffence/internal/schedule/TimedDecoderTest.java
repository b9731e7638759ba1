package dev.handofffence.internal.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TimedDecoderTest {
  private static final String TIMED_OUT = "did not return within";
  private static final String NOT_STARTED = "an earlier call";

  private final TimedDecoder decoder = new TimedDecoder(Duration.ofMillis(20));
  private final CompletableFuture<String> upgraded = new CompletableFuture<>();
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.IDEMPOTENT)
          .version(3)
          .upgrade(1, String.class, old -> upgraded.join())
          .upgrade(2, String.class, old -> upgraded.join());

  @Test
  void stuckCalls_areBoundedForEachPayloadAndVersionUntilTheyReturn() {
    for (int i = 0; i < TimedDecoder.MAX_STUCK; i++) {
      String payload = "plan-" + i;
      assertThatThrownBy(() -> decode("1", payload)).hasMessageContaining(TIMED_OUT);
      assertThatThrownBy(() -> decode("1", payload)).hasMessageContaining(NOT_STARTED);
    }
    assertThatThrownBy(() -> decode("1", "other")).hasMessageContaining(NOT_STARTED);
    assertThatThrownBy(() -> decode("2", "other")).hasMessageContaining(TIMED_OUT);

    upgraded.complete("new");

    await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .until(() -> decode("1", "plan-0").equals("new"));
  }

  @Test
  @Tag("slow")
  void stuckCall_failsOnlyItsPayload_andLeavesTheLaterOnesOpen() throws Exception {
    var payloads = List.of(stored("3", "first"), stored("1", "stuck"), stored("3", "last"));

    try {
      new TimedDecoder(Duration.ofMillis(500)).decode(payloads, Duration.ofSeconds(2));

      assertThat(payloads.get(0).request("key").payload()).isEqualTo("first");
      assertThatThrownBy(() -> payloads.get(1).request("key")).hasMessageContaining(TIMED_OUT);
      assertThat(payloads.get(2).isDone()).isFalse();
    } finally {
      upgraded.complete("new");
    }
  }

  private String decode(String version, String text) throws Exception {
    StoredPayload<String> payload = stored(version, text);
    decoder.decode(List.of(payload), Duration.ZERO);
    return payload.request("key").payload();
  }

  private StoredPayload<String> stored(String version, String text) throws Exception {
    var codec = contract.payloadCodec();
    return new StoredPayload<>(contract, version, codec.format(), codec.encode(text));
  }
}
