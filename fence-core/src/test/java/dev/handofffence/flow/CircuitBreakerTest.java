package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.DAY;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static dev.handofffence.flow.FlowFixture.contract;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.Background;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.FlowWait.Reason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests circuit breakers, and the holds that follow a provider's {@code Retry-After} response. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CircuitBreakerTest {

  @AutoClose private final FlowFixture flow = new FlowFixture();

  private static final WorkExit<String> DOWN = WorkExit.retryBeforeEffect("http_503");
  private static final Duration COOLDOWN = Duration.ofMinutes(5);

  private static Provider provider(String name) {
    return Provider.named(name).limit(Limit.concurrency(1)).circuitBreaker(2, COOLDOWN);
  }

  @Test
  void hourLongOutage_doesNotCountFailedProbesAsAttempts() {
    var contract = contract().provider(Provider.named("outage").circuitBreaker(2, COOLDOWN));
    flow.enqueue(contract, 10, "a");
    flow.run(contract, DOWN, 1);
    flow.run(contract, WorkExit.ambiguous("timeout"), 1);
    assertThat(flow.waiting(contract).reason()).isEqualTo(Reason.CIRCUIT_OPEN);

    List<Integer> probes = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      flow.advance(COOLDOWN);
      probes.add(flow.run(contract, DOWN).size());
    }

    // Each element is the number of probes in one 5-minute step. A failed probe doubles the wait
    // before the next probe, up to 15 minutes.
    assertThat(probes).containsExactly(1, 0, 1, 0, 0, 1, 0, 0, 1, 0, 0, 1);
    assertThat(flow.ready(contract).stream().mapToInt(WorkView::attempt).sum()).isEqualTo(2);
    flow.advance(Duration.ofMinutes(15));
    flow.operator.retry(WorkFilter.all().withContract(contract.name()), AUDIT);
    assertThat(flow.run(contract, OK)).hasSize(10);
  }

  @Test
  void circuit_opensOnlyAfterConsecutiveFailedSends() {
    var contract = contract().provider(provider("healthy"));
    flow.enqueue(contract, 12, "a");
    flow.run(contract, DOWN, 1);
    flow.run(contract, OK, 1);
    flow.run(contract, WorkExit.failedWithoutEffect("declined"), 2);
    flow.store
        .builder()
        .register(
            new Application.Executor<>(
                contract,
                work ->
                    work.handOff(tx -> false)
                        .ifDenied(WorkExit.retryBeforeEffect("later"))
                        .thenSend(key -> "sent")))
        .runOnce(2, TIMEOUT);

    assertThat(flow.run(contract, DOWN)).hasSize(2);
  }

  @Test
  void successThatBeganBeforeTheOutage_doesNotCloseTheCircuit() {
    var contract = contract().provider(provider("late").limit(Limit.none()));
    flow.enqueue(contract, 4, "a");
    flow.worker(
            contract,
            work -> {
              Background.start(() -> flow.run(contract, DOWN, 2)).result();
              return OK;
            })
        .runOnce(1, TIMEOUT);

    assertThat(flow.run(contract, OK)).isEmpty();
  }

  @Test
  void cooldown_doesNotLiftAPause_andResumeClosesTheCircuit() {
    var contract = contract().provider(provider("paused"));
    flow.enqueue(contract, 6, "a");
    flow.run(contract, DOWN);
    flow.operator.flow().pause(FlowTarget.ofProvider("paused"), AUDIT);
    flow.advance(DAY);
    assertThat(flow.run(contract, OK)).isEmpty();
    assertThat(flow.provider("paused").get(0).waiting())
        .map(FlowWait::reason)
        .contains(Reason.PAUSED);

    flow.operator.flow().resume(FlowTarget.ofProvider("paused"), AUDIT);
    assertThat(flow.run(contract, DOWN)).hasSize(2);
  }

  @Test
  void accountPerScope_stopsOnlyTheAffectedScope() {
    var contract = contract().provider(provider("accounts").accountPerScope());
    flow.enqueue(contract, 4, "a");
    assertThat(flow.run(contract, DOWN)).containsExactly("a", "a");
    flow.enqueue(contract, 2, "b");
    assertThat(flow.run(contract, WorkExit.throttled("http_429", DAY))).containsExactly("b");
    flow.enqueue(contract, 1, "c");
    assertThat(flow.run(contract, OK)).containsExactly("c");

    flow.advance(COOLDOWN);
    assertThat(flow.run(contract, OK)).containsExactly("a", "a");
  }

  @Test
  void retryAfter_holdsAllJobsOfTheContract_forAtMostAnHour() {
    var contract = contract();
    flow.enqueue(contract, 2, "a", "b");
    flow.run(contract, WorkExit.throttled("http_429", DAY), 1);
    flow.advance(Duration.ofMinutes(50));
    assertThat(flow.run(contract, OK)).isEmpty();
    assertThat(flow.waiting(contract).reason()).isEqualTo(Reason.THROTTLED);

    flow.advance(Duration.ofMinutes(10));
    assertThat(flow.run(contract, OK)).hasSize(3);
  }
}
