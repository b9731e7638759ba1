package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What another worker makes of Work whose worker was lost after its permit. */
@Timeout(300)
class RecoveryTest {

  private static Store store;

  private final List<UUID> sent = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @ParameterizedTest
  @CsvSource({"IDEMPOTENT", "PROVIDER_KEYED"})
  void workThatMayBeRepeated_isSentAgainWithTheSameKey(ProviderSafety safety) {
    WorkContract<String, String> definition = Store.definition(safety);
    Worker.Builder worker = runtime(definition);
    UUID work = lost(definition);

    WorkerFixture.until(() -> worker.runOnce(8, Duration.ofMinutes(5)).succeeded() == 1);

    assertThat(store.permits(work)).isEqualTo("unresolved applied");
    assertThat(sent).containsExactly(work);
  }

  @ParameterizedTest
  @CsvSource({
    "RECONCILE_BEFORE_RETRY, suspended/reconciliation_required",
    "MANUAL_RESOLUTION, suspended/manual_resolution",
  })
  void otherWork_waitsForADecision(ProviderSafety safety, String state) {
    WorkContract<String, String> definition = Store.definition(safety);
    UUID work = lost(definition);

    assertThat(runtime(definition).runOnce(8, Duration.ofMinutes(5)).suspended()).isEqualTo(1);

    assertThat(store.state(work)).isEqualTo(state);
    assertThat(store.permits(work)).isEqualTo("unresolved");
    assertThat(sent).isEmpty();
  }

  private static UUID lost(WorkContract<String, String> definition) {
    UUID work = store.enqueue(definition);
    store.lease(Store.SCOPE, work, UUID.randomUUID());
    store.expireLease(work);
    return work;
  }

  private Worker.Builder runtime(WorkContract<String, String> definition) {
    return store.worker(
        definition,
        work -> {
          sent.add(work.providerKey());
          return WorkExit.succeeded("sent");
        });
  }
}
