package dev.handofffence.flow;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.DAY;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait.Reason;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the circuit breaker of contracts that declare none. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DefaultBreakerTest {

  private static final WorkExit<String> DOWN = WorkExit.ambiguous("http_503");
  private static final Duration COOLDOWN = Duration.ofSeconds(30);

  @AutoClose private final FlowFixture flow = new FlowFixture(new Store(DatabaseClock.ALL_STOPPED));
  private final DatabaseClock clock = DatabaseClock.stopAll(flow.store.database);

  @ParameterizedTest
  @CsvSource({
    "MANUAL_RESOLUTION, false, 0",
    "MANUAL_RESOLUTION, true, 0",
    "RECONCILE_BEFORE_RETRY, false, 0",
    "PROVIDER_KEYED, true, 2",
    "IDEMPOTENT, false, 2"
  })
  void fiveFailures_stopOnlyRequestsThatCannotBeRepeated(
      ProviderSafety safety, boolean hasProvider, int furtherCalls) {
    var plain = Store.testContract(safety, Store.LONG_BACKOFF);
    var contract = hasProvider ? plain.provider(Provider.named("bank-" + safety)) : plain;
    fail(contract, 4, "a");
    fail(contract, 1, "a");
    flow.enqueue(contract, 2, "a");

    assertThat(flow.run(contract, OK)).hasSize(furtherCalls);
  }

  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, true, 0",
    "IDEMPOTENT, true, 0",
    "RECONCILE_BEFORE_RETRY, false, 0",
    "PROVIDER_KEYED, false, 2"
  })
  void fiveErrorsThatNoRetryResolves_stopEvenRequestsWithKeysOfAProvider(
      ProviderSafety safety, boolean hasProvider, int furtherCalls) {
    var plain = Store.testContract(safety, Store.LONG_BACKOFF);
    var contract = hasProvider ? plain.provider(Provider.named("stores-" + safety)) : plain;
    flow.enqueue(contract, 5, "a");
    assertThat(flow.run(contract, WorkExit.reconcile("http_500"))).hasSize(5);
    flow.enqueue(contract, 2, "a");

    assertThat(flow.run(contract, OK)).hasSize(furtherCalls);
  }

  @Test
  void holdOfOneScope_givesAKeyedContractNoBreakerInAnother() {
    var contract = Store.testContract(ProviderSafety.PROVIDER_KEYED, Store.LONG_BACKOFF);
    flow.enqueue(contract, 1, "a");
    flow.run(contract, WorkExit.throttled("http_429", Duration.ofHours(1)));
    flow.enqueue(contract, 5, "a", "b");
    assertThat(flow.run(contract, WorkExit.reconcile("http_500"))).hasSize(5).containsOnly("b");
    flow.enqueue(contract, 2, "b");

    assertThat(flow.run(contract, OK)).containsExactly("b", "b");
  }

  @Test
  void failuresOfOneScope_doNotStopAnother_whichNeedsNoRow() {
    var contract = manual();
    fail(contract, 8, "a");
    flow.enqueue(contract, 2, "a", "b");

    assertThat(flow.run(contract, OK)).containsExactly("b", "b");
    assertThat(scopesWithARow(contract)).isEqualTo("a");
    assertThat(flow.waiting(contract).reason()).isEqualTo(Reason.CIRCUIT_OPEN);
    assertThat(flow.provider(contract.name()))
        .filteredOn(view -> view.waiting().isPresent())
        .map(view -> view.target().scope().orElseThrow())
        .containsExactly("a");

    clock.advance(COOLDOWN);
    assertThat(flow.run(contract, OK)).containsExactly("a", "a");
  }

  @Tag("slow")
  @Test
  void scopeThatIsResumedAndFailsAgain_doesNotStopAnother() {
    var contract = manual();
    for (int i = 0; i < 5; i++) {
      fail(contract, 5, "a");
      flow.operator.flow().resume(FlowTarget.ofProvider(contract.name()).inScope("a"), AUDIT);
    }
    flow.enqueue(contract, 1, "b");

    assertThat(flow.run(contract, OK)).containsExactly("b");
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failuresOfFiveScopes_stopAllThatShareTheAccount(boolean ownAccounts) {
    var contract =
        ownAccounts ? manual().provider(Provider.named("accounts").accountPerScope()) : manual();
    fail(contract, 1, "a", "b", "c", "d", "e");
    flow.enqueue(contract, 1, "f");

    assertThat(flow.run(contract, OK)).hasSize(ownAccounts ? 1 : 0);
  }

  @Test
  void newerJobsOfFailingScopes_doNotTakeEveryProbe() {
    var contract = manual();
    fail(contract, 1, "a", "b", "c", "d", "e");
    flow.enqueue(contract, 1, "healthy");
    clock.advance(COOLDOWN);
    flow.enqueue(contract, 3, "a", "b", "c", "d", "e");

    assertThat(flow.run(contract, DOWN)).containsExactly("healthy");
  }

  @Test
  void success_resetsTheCount() {
    var contract = manual();
    fail(contract, 4, "a");
    flow.enqueue(contract, 1, "a");
    flow.run(contract, OK);
    fail(contract, 4, "a");
    flow.enqueue(contract, 1, "a");

    assertThat(flow.run(contract, OK)).hasSize(1);
  }

  @Test
  void declaredBreaker_replacesTheDefault() {
    var contract = manual().provider(Provider.named("lenient").circuitBreaker(20, COOLDOWN));
    fail(contract, 6, "a");
    flow.enqueue(contract, 1, "a");

    assertThat(flow.run(contract, OK)).hasSize(1);
  }

  @Tag("slow")
  @Test
  void resumingTheProvider_closesTheCircuitsOfItsScopes() {
    var contract = manual();
    fail(contract, 5, "a", "b");
    flow.enqueue(contract, 1, "a", "b");

    assertThat(flow.operator.flow().resume(FlowTarget.ofProvider(contract.name()), AUDIT)).isTrue();
    assertThat(flow.run(contract, OK)).hasSize(2);
  }

  @Test
  void probeThatIsDenied_doesNotDelayTheNext() {
    var contract = manual();
    fail(contract, 5, "a");
    flow.enqueue(contract, 3, "a");
    clock.advance(COOLDOWN);

    var denied =
        Application.definition(contract, work -> work.handOff(tx -> false).thenSend(key -> OK));
    flow.store.builder().register(denied).runOnce(1, TIMEOUT);

    assertThat(flow.run(contract, DOWN)).hasSize(1);
  }

  @Test
  void rowsOfOldFailures_areDeleted_butOverridesStay() {
    var contract = manual();
    fail(contract, 1, "a", "b");
    flow.operator
        .flow()
        .overrideLimit(
            FlowTarget.ofProvider(contract.name()).inScope("b"), Limit.concurrency(1), AUDIT);
    clock.advance(DAY.plusHours(1));

    fail(contract, 1, "c");

    assertThat(scopesWithARow(contract)).isEqualTo("b c");
  }

  private static WorkContract<String, String> manual() {
    return Store.testContract(MANUAL_RESOLUTION);
  }

  private void fail(WorkContract<String, String> contract, int jobsPerScope, String... scopes) {
    flow.enqueue(contract, jobsPerScope, scopes);
    assertThat(flow.run(contract, DOWN)).hasSize(jobsPerScope * scopes.length);
  }

  private String scopesWithARow(WorkContract<?, ?> contract) {
    return flow.store.database.queryValue(
        "SELECT string_agg(scope_id, ' ' ORDER BY scope_id) FROM durable.provider_state"
            + " JOIN durable.scope USING (scope_key) WHERE provider = '%s'"
                .formatted(contract.name()));
  }
}
