package dev.handofffence.internal.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/**
 * Tests that payloads are decoded only with the contract version and serialization format that they
 * were enqueued with.
 */
class WorkReaderTest {

  private static final WorkContract<Integer, Void> CONTRACT =
      WorkContract.of("count", Integer.class, Void.class, ProviderSafety.IDEMPOTENT)
          .version(2)
          .upgrade(1, String.class, Integer::valueOf);

  @Test
  void payload_isReadByItsVersion() {
    assertThat(read(CONTRACT, "2", "json", "7")).isEqualTo(7);
    assertThat(read(CONTRACT, "1", "text", "007")).isEqualTo(7);
  }

  @Test
  void payloadOfAnotherVersionOrFormat_isRefused() {
    assertUnreadable(CONTRACT, "3", "json", "7");
    assertUnreadable(CONTRACT, "v2", "json", "7");
    assertUnreadable(CONTRACT, "2", "text", "7");
    assertUnreadable(CONTRACT, "1", "json", "7");
  }

  @Test
  void undecodablePayload_isRefused() {
    assertUnreadable(CONTRACT, "2", "json", "\"seven\"");
    assertUnreadable(CONTRACT, "1", "text", "seven");
  }

  /**
   * An upgrade function converts the payload of an older contract version. It must not return null,
   * because an executor could then throw after calling the provider.
   */
  @Test
  void upgradeToNull_isRefused() {
    WorkContract<Integer, Void> nullUpgrade =
        WorkContract.of("count", Integer.class, Void.class, ProviderSafety.IDEMPOTENT)
            .version(2)
            .upgrade(1, String.class, old -> null);

    assertUnreadable(nullUpgrade, "1", "text", "7");
  }

  private static void assertUnreadable(
      WorkContract<Integer, Void> contract, String version, String format, String payload) {
    assertThatThrownBy(() -> read(contract, version, format, payload))
        .isInstanceOfSatisfying(
            FenceException.class,
            e -> assertThat(e.problem()).isEqualTo(Problem.CONTRACT_UNAVAILABLE))
        .hasMessageNotContaining("seven");
  }

  private static Integer read(
      WorkContract<Integer, Void> contract, String version, String format, String payload) {
    return WorkReader.payload(contract, version, format, payload.getBytes(StandardCharsets.UTF_8));
  }
}
