package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.DAY;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static dev.handofffence.flow.FlowFixture.contract;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait.Reason;
import dev.handofffence.testing.CapturedLog;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which jobs wait after a response with {@code Retry-After}. */
class HoldTest {

  private static final WorkExit<String> LIMITED = WorkExit.ofHttpError(429, "30");
  private static final Duration AFTER_THE_HOLD = Duration.ofSeconds(31);

  @AutoClose private final FlowFixture flow = new FlowFixture(new Store(DatabaseClock.ALL_STOPPED));
  private final DatabaseClock clock = DatabaseClock.stopAll(flow.store.database);

  @Test
  void withoutAProvider_onlyTheContractsJobsInThatScopeWait() {
    var webhook = contract();
    var mail = contract();
    flow.enqueue(webhook, 3, "limited");
    flow.run(webhook, WorkExit.ofHttpError(429, "3600"), 1);
    assertThat(flow.waiting(webhook).reason()).isEqualTo(Reason.THROTTLED);
    flow.enqueue(webhook, 20, "healthy");
    flow.enqueue(mail, 1, "limited");

    assertThat(flow.run(webhook, OK)).hasSize(20).containsOnly("healthy");
    assertThat(flow.run(mail, OK)).hasSize(1);

    clock.advance(Duration.ofHours(1));
    assertThat(flow.run(webhook, OK)).hasSize(3);
  }

  @Test
  void operatorsLimit_declaresNoSharedAccount_andResumingEndsTheHoldsOfAllScopes() {
    var webhook = contract();
    flow.enqueue(webhook, 2, "a");
    flow.operator
        .flow()
        .overrideLimit(FlowTarget.ofProvider(webhook.name()), Limit.concurrency(9), AUDIT);
    flow.run(webhook, LIMITED, 1);
    flow.enqueue(webhook, 2, "b");
    assertThat(flow.run(webhook, LIMITED, 1)).containsExactly("b");
    assertThat(flow.run(webhook, OK)).isEmpty();

    flow.operator.flow().resume(FlowTarget.ofProvider(webhook.name()), AUDIT);

    assertThat(flow.run(webhook, OK)).containsExactlyInAnyOrder("a", "b");
  }

  @ParameterizedTest
  @CsvSource({
    "none, this contract in its scope",
    "shared, provider bank in all scopes",
    "perScope, provider bank in its scope"
  })
  void hold_isLoggedWithWhoWaits(String account, String whoWaits) {
    Provider bank = Provider.named("bank");
    var contract =
        account.equals("none")
            ? contract()
            : contract().provider(account.equals("shared") ? bank : bank.accountPerScope());
    var work = flow.store.enqueue(contract);

    try (CapturedLog log = CapturedLog.start()) {
      flow.run(contract, WorkExit.throttled("http_429", DAY));

      assertThat(log.text().lines())
          .singleElement()
          .asString()
          .contains("WARN", work.toString(), "http_429", whoWaits + " wait for PT1H");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "declared", "merged"})
  @Tag("slow")
  void largeBacklog_sendsOnlyOneRoundOfRequestsPerHold(String provider) {
    var contract =
        provider.equals("declared") ? contract().provider(Provider.named("bank")) : contract();
    flow.enqueue(contract, 500, "a");

    for (int round = 0; round < 2; round++) {
      AtomicInteger requests = new AtomicInteger();
      Worker.Builder worker =
          flow.worker(
              contract,
              work -> {
                requests.incrementAndGet();
                return LIMITED;
              });
      if (provider.equals("merged")) {
        worker.mergeProvider(Provider.named(contract.name()).circuitBreaker(5, AFTER_THE_HOLD));
      }
      worker.runOnce(1_000, TIMEOUT);

      // The worker can claim more jobs until it has recorded the first response.
      assertThat(requests).hasValueBetween(1, 250);
      assertThat(flow.run(contract, OK)).isEmpty();
      clock.advance(AFTER_THE_HOLD);
    }
  }

  @Test
  void throttledProbe_leavesTheCircuitOpen() {
    var payout = Store.testContract(ProviderSafety.MANUAL_RESOLUTION);
    WorkExit<String> down = WorkExit.ambiguous("http_503");
    flow.enqueue(payout, 5, "a");
    flow.run(payout, down);
    flow.enqueue(payout, 100, "a");
    clock.advance(AFTER_THE_HOLD);
    assertThat(flow.run(payout, LIMITED)).hasSize(1);

    clock.advance(Duration.ofSeconds(61));

    assertThat(flow.run(payout, down)).hasSize(1);
  }
}
