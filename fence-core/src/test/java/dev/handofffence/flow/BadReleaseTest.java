package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.worker.RunResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the jobs that the deployed release cannot run. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BadReleaseTest {

  private static final Duration MAX_BACKOFF = Duration.ofMinutes(10);

  @AutoClose private final FlowFixture flow = new FlowFixture(new Store(DatabaseClock.ALL_STOPPED));
  private final DatabaseClock clock = DatabaseClock.stopAll(flow.store.database);

  @ParameterizedTest
  @CsvSource({"payload_undecodable, PROVIDER_KEYED", "account_unknown, MANUAL_RESOLUTION"})
  void rollbackAfterDays_runsTheJobsWithoutAnOperator(String code, ProviderSafety safety) {
    var contract = Store.testContract(safety);
    var badRelease =
        code.equals("account_unknown")
            ? FlowFixture.sending(contract, work -> OK).account(scope -> Optional.of(fail(scope)))
            : FlowFixture.sending(withBrokenUpgrade(contract), work -> OK);
    flow.enqueue(contract, 4, "a");

    for (int failures = 1; failures <= 12; failures++) {
      clock.advance(FlowFixture.DAY);
      assertThat(run(badRelease).attempts()).isZero();
      assertThat(needingAttention(contract))
          .hasSize(failures < 10 ? 0 : 4)
          .allSatisfy(job -> assertThat(job.attemptCode()).contains(code));
    }
    clock.advance(MAX_BACKOFF);

    assertThat(flow.run(contract, OK)).hasSize(4);
    assertThat(needingAttention(contract)).isEmpty();
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jobsThatCannotRun_leaveTheRateLimitToTheOthers(boolean perScope) {
    Limit limit = Limit.rate(1, Duration.ofHours(1));
    Provider bank = Provider.named("bank-" + perScope);
    var old =
        FlowFixture.contract().provider(perScope ? bank.limitPerScope(limit) : bank.limit(limit));
    var deployed = withBrokenUpgrade(old);
    var badRelease = FlowFixture.sending(deployed, work -> OK);
    flow.enqueue(old, 5, "a");
    run(badRelease);
    flow.enqueue(deployed, 3, "a");

    for (int hour = 0; hour < 3; hour++) {
      assertThat(run(badRelease).succeeded()).isOne();
      clock.advance(Duration.ofHours(1));
    }
  }

  private static WorkContract<String, String> withBrokenUpgrade(WorkContract<String, String> old) {
    return old.version(2).upgrade(1, String.class, BadReleaseTest::fail);
  }

  private static String fail(String argument) {
    throw new IllegalStateException("a bug in this release");
  }

  private RunResult run(WorkDefinition<String, String> release) {
    return flow.store.builder().register(release).runOnce(100, TIMEOUT);
  }

  private List<WorkView> needingAttention(WorkContract<?, ?> contract) {
    return flow.operator.list(WorkFilter.all().contract(contract.name()).needingAttention(), 100);
  }
}
