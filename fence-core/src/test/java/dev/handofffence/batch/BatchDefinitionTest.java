package dev.handofffence.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.handofffence.FenceException;
import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Store;
import java.net.ConnectException;
import java.time.Duration;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the settings that a definition with {@code sendBatch} accepts and refuses. */
class BatchDefinitionTest {

  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.MANUAL_RESOLUTION);

  private static WorkDefinition<String, String> define(WorkContract<String, String> contract) {
    return WorkDefinition.of(contract)
        .authorize((tx, job) -> false)
        .sendBatch(10, Duration.ZERO, jobs -> job -> Outcome.applied("sent"));
  }

  @ParameterizedTest
  @EnumSource(names = {"PROVIDER_KEYED", "IDEMPOTENT"})
  void safetyThatRepeatsSends_isRefused(ProviderSafety safety) {
    assertRefused(() -> define(Store.testContract(safety)), "retried in another batch");
  }

  @Test
  void provider_isRefused() {
    assertRefused(() -> define(contract.provider(Provider.named("bank"))), "count jobs, not calls");
  }

  @Test
  void mergedProvider_isRefused() {
    try (Store store = new Store()) {
      assertRefused(
          () ->
              store
                  .builder()
                  .register(define(contract))
                  .mergeProvider(Provider.named(contract.name()))
                  .runOnce(1, Duration.ofMinutes(5)),
          "count jobs, not calls");
    }
  }

  @Test
  @SuppressWarnings("CheckReturnValue")
  void settingsOfASingleCall_areRefused() {
    assertRefused(() -> define(contract).wrap(next -> next), "wrap(..)");
    assertRefused(() -> define(contract).reference(id -> id), "reference(..)");
    assertRefused(
        () -> define(contract).ifThrown(ConnectException.class, e -> WorkExit.ambiguous("x")),
        "ifThrown(..)");
  }

  @ParameterizedTest
  @CsvSource({"0, PT0S, maxSize", "15001, PT0S, maxSize", "1, -PT1S, gather", "1, PT25H, gather"})
  void valueOutOfRange_isRefused(int maxSize, Duration gatherTime, String name) {
    assertRefused(
        () ->
            WorkDefinition.of(contract)
                .alwaysAuthorized()
                .sendBatch(maxSize, gatherTime, jobs -> job -> null),
        name);
  }

  @Test
  void settingsOfTheHandoff_apply() {
    try (Store store = new Store()) {
      UUID job = store.enqueue(contract);

      store
          .builder()
          .register(define(contract).ifDenied(WorkExit.failedWithoutEffect("blocked")))
          .runOnce(1, Duration.ofMinutes(5));

      assertThat(store.history(job)).contains("failed:blocked");
    }
  }

  private static void assertRefused(ThrowingCallable definition, String reason) {
    assertThatExceptionOfType(FenceException.class)
        .isThrownBy(definition)
        .withMessageContaining(reason)
        .matches(e -> e.problem() == Problem.INVALID_REQUEST);
  }
}
