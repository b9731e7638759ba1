package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.DAY;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static dev.handofffence.flow.FlowFixture.contract;
import static dev.handofffence.flow.FlowFixture.sending;
import static dev.handofffence.flow.FlowFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait.Reason;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests how concurrency and rate limits are declared, enforced and shared among scopes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LimitTest {

  @AutoClose private final FlowFixture flow = FlowFixture.withRunningClock();

  @Test
  void concurrencyLimit_appliesAcrossContracts_evenToWorkersThatDoNotDeclareIt() throws Exception {
    Provider provider =
        Provider.named("slow").limit(Limit.concurrency(3)).limitPerScope(Limit.concurrency(2));
    var first = contract().provider(provider);
    var second = contract();
    flow.run(second.provider(provider), OK);
    CountDownLatch respond = new CountDownLatch(1);
    Body<String, String> blocking =
        work -> {
          respond.await();
          return OK;
        };
    flow.enqueue(first, 4, "a");
    var firstRun = Background.start(() -> flow.worker(first, blocking).runOnce(100, TIMEOUT));
    until(() -> flow.provider("slow").get(0).running() == 2);
    flow.enqueue(second, 1, "a");
    assertThat(flow.run(second, OK)).isEmpty();
    flow.enqueue(first, 4, "b");
    until(() -> flow.provider("slow").get(0).running() == 3);
    flow.enqueue(second, 1, "c");

    assertThat(flow.run(second, OK)).isEmpty();
    assertThat(flow.waiting(second).reason()).isEqualTo(Reason.CONCURRENCY_LIMIT);

    respond.countDown();
    firstRun.result();
    assertThat(flow.ready(first)).isEmpty();
    assertThat(flow.run(second, OK)).hasSize(2);
  }

  @Test
  void backlog_usesNinetyPercentOfTheRate_inEqualShares() {
    var contract =
        contract().provider(Provider.named("daily").limit(Limit.rate(100, Duration.ofDays(24))));
    flow.enqueue(contract, 60, "a", "b", "c");
    Map<String, Integer> calls = new ConcurrentHashMap<>();
    Worker.Builder worker =
        flow.worker(
            contract,
            work -> {
              calls.merge(work.scope(), 1, Integer::sum);
              return OK;
            });
    for (int day = 0; day < 24; day++) {
      flow.advance(DAY);
      worker.runOnce(1_000, TIMEOUT);
    }

    assertThat(calls.values()).containsExactlyInAnyOrder(33, 32, 32);
    assertThat(flow.waiting(contract).reason()).isEqualTo(Reason.RATE_LIMIT);
    assertThat(flow.waiting(contract).until()).isPresent();
  }

  @Test
  void concurrencyLimitOfOne_servesScopesRoundRobin() {
    var contract = contract().provider(Provider.named("single").limit(Limit.concurrency(1)));
    WorkRows.of(flow.store.database, contract).inScopes("'s' || n % 11").write(44);

    assertThat(flow.run(contract, OK, 11)).hasSize(11).doesNotHaveDuplicates();
  }

  @Test
  @Tag("slow")
  void threeWorkers_giveEqualScopesEqualShares() {
    var contract = contract().provider(Provider.named("shared").limit(Limit.concurrency(2)));
    flow.enqueue(contract, 80, "a", "b", "c");
    List<String> calls = new CopyOnWriteArrayList<>();
    Worker.Builder builder =
        flow.worker(
            contract,
            work -> {
              calls.add(work.scope());
              return OK;
            });
    List<Worker> workers = Stream.generate(builder::start).limit(3).toList();
    try {
      until(() -> calls.size() >= 150);
    } finally {
      workers.forEach(Worker::close);
    }

    for (String scope : List.of("a", "b", "c")) {
      assertThat(Collections.frequency(calls.subList(0, 150), scope)).isBetween(45, 55);
    }
  }

  /**
   * A worker that has reached a rate limit must not try to claim jobs in a busy loop. Each claim
   * query scans {@code durable.pause} once, so the test counts those scans.
   */
  @Test
  @Tag("slow")
  void saturatedWorker_doesNotSpin() {
    var contract = contract().provider(Provider.named("rare").limit(Limit.rate(1, DAY)));
    try (FlowFixture isolated = new FlowFixture(Store.unpooled())) {
      WorkRows.of(isolated.store.database, contract).inScopes("'s' || n").write(100);
      LongSupplier claims =
          () ->
              Long.parseLong(
                  isolated.store.database.queryValue(
                      "SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 'pause'"));
      long startedAt = System.nanoTime();
      try (Worker worker = isolated.worker(contract, work -> OK).start()) {
        until(() -> claims.getAsLong() >= 5);
        assertThat(worker.drain(TIMEOUT)).isTrue();
      }

      assertThat(claims.getAsLong())
          .isLessThan(6 + Duration.ofNanos(System.nanoTime() - startedAt).toSeconds());
    }
  }

  @Test
  void saturatedProvider_doesNotDelayAnother() {
    var saturated = contract().provider(Provider.named("busy").limit(Limit.concurrency(1)));
    var other = contract().provider(Provider.named("free").limit(Limit.concurrency(1)));
    WorkRows.of(flow.store.database, saturated).inScopes("'s' || n").write(20);
    flow.enqueue(other, 10, "a");
    CountDownLatch otherCalls = new CountDownLatch(10);

    flow.worker(
            saturated,
            work -> {
              otherCalls.await(5, TimeUnit.MINUTES);
              return OK;
            })
        .register(
            sending(
                other,
                work -> {
                  otherCalls.countDown();
                  return OK;
                }))
        .concurrency(2)
        .runOnce(11, TIMEOUT);

    assertThat(otherCalls.getCount()).isZero();
  }

  @Test
  void override_survivesDeployments_untilReset() {
    var contract = contract().provider(Provider.named("mail").limitPerScope(Limit.rate(1, DAY)));
    FlowTarget vip = FlowTarget.ofProvider("mail").inScope("a");
    Limit higher = Limit.concurrency(5).andRate(60, Duration.ofDays(30));
    flow.enqueue(contract, 9, "a", "b");
    assertThat(flow.run(contract, OK)).containsExactlyInAnyOrder("a", "b");

    flow.operator.flow().overrideLimit(vip, higher, AUDIT);
    assertThat(flow.run(contract, OK)).containsExactly("a", "a");
    assertThat(flow.provider("mail"))
        .filteredOn(ProviderView::isOverridden)
        .extracting(ProviderView::limit)
        .containsExactly(higher);

    assertThat(flow.operator.flow().resetLimit(vip, AUDIT)).isTrue();
    flow.advance(DAY);
    assertThat(flow.run(contract, OK)).containsExactlyInAnyOrder("a", "b");
    assertThat(flow.run(contract.provider(Provider.named("mail")), OK)).hasSize(12);
  }

  @Test
  void override_changesOnlyWhatItNames() {
    Provider bank =
        Provider.named("bank")
            .limit(Limit.concurrency(20).andRate(10, DAY))
            .limitPerScope(Limit.concurrency(4).andRate(3, Duration.ofHours(1)));
    flow.enqueue(contract().provider(bank), 1, "a");
    flow.run(contract().provider(bank), OK);
    FlowTarget all = FlowTarget.ofProvider("bank");

    assertThat(override(all, Limit.concurrency(2)))
        .isEqualTo(Limit.concurrency(2).andRate(10, DAY));
    assertThat(override(all, Limit.rate(5, DAY))).isEqualTo(Limit.concurrency(2).andRate(5, DAY));
    assertThat(override(all.inScope("a"), Limit.concurrency(1)))
        .isEqualTo(Limit.concurrency(1).andRate(3, Duration.ofHours(1)));
    assertThat(override(all, Limit.none())).isEqualTo(Limit.none());
    assertThat(override(all, Limit.concurrency(3))).isEqualTo(Limit.concurrency(3));
  }

  private Limit override(FlowTarget target, Limit limit) {
    flow.operator.flow().overrideLimit(target, limit, AUDIT);
    return flow.provider("bank").stream()
        .filter(each -> each.target().equals(target))
        .findFirst()
        .orElseThrow()
        .limit();
  }

  @Test
  void contractWithoutProvider_canBeLimitedByAnOperator() {
    var contract = contract();
    flow.enqueue(contract, 3, "a");
    flow.operator
        .flow()
        .overrideLimit(FlowTarget.ofProvider(contract.name()), Limit.rate(1, DAY), AUDIT);

    assertThat(flow.run(contract, OK)).hasSize(1);
  }

  @Test
  void invalidSettings_areRejectedWhereTheyAreDeclared() {
    Provider provider = Provider.named("p");
    assertThatThrownBy(() -> Limit.concurrency(0))
        .hasMessageContainingAll("DUR100", "was 0", "Limit.none()", "pause()");
    assertThatThrownBy(() -> Limit.rate(-1, DAY)).hasMessageContaining("rate must be positive");
    assertThatThrownBy(() -> Limit.rate(1, Duration.ZERO))
        .hasMessageContaining("period must be between");
    assertThatThrownBy(() -> Limit.rate(1, DAY).andRate(2, DAY))
        .hasMessageContaining("only one rate");
    assertThatThrownBy(() -> Provider.named("my provider")).hasMessageContaining("provider name");
    assertThatThrownBy(() -> provider.circuitBreaker(0, TIMEOUT))
        .hasMessageContaining("failureThreshold");
    assertThatThrownBy(() -> provider.circuitBreaker(1, DAY)).hasMessageContaining("cooldown");
    assertThatThrownBy(() -> flow.operator.flow().resetLimit(FlowTarget.ofScope("a"), AUDIT))
        .hasMessageContaining("ofProvider");
    assertThat(provider).isEqualTo(Provider.named("p")).hasSameHashCodeAs(Provider.named("p"));
    Worker.Builder conflicting =
        flow.worker(contract().provider(provider), work -> OK)
            .register(
                sending(contract().provider(provider.limit(Limit.concurrency(1))), work -> OK));
    assertThatThrownBy(conflicting::start).hasMessageContaining("share one Provider constant");
  }

  @Test
  void mergeProvider_keepsTheSettingsThatItOmits() {
    Provider withoutSettings = Provider.named("merged");
    Provider declared =
        withoutSettings
            .limit(Limit.concurrency(20).andRate(100, DAY))
            .limitPerScope(Limit.concurrency(5).andRate(50, DAY))
            .circuitBreaker(3, TIMEOUT)
            .accountPerScope();
    Provider expected =
        withoutSettings
            .limit(Limit.concurrency(2).andRate(100, DAY))
            .limitPerScope(Limit.concurrency(5).andRate(7, TIMEOUT))
            .circuitBreaker(3, TIMEOUT)
            .accountPerScope();
    var contract = contract();
    String stored = "SELECT string_agg(p::text, ' ' ORDER BY p::text) FROM durable.provider p";

    flow.worker(contract.provider(declared), work -> OK)
        .mergeProvider(withoutSettings.limit(Limit.concurrency(2)))
        .mergeProvider(withoutSettings.limitPerScope(Limit.rate(7, TIMEOUT)))
        .runOnce(1, TIMEOUT);

    assertThat(flow.provider("merged").get(0).limit()).isEqualTo(expected.limit());
    String merged = flow.store.database.queryValue(stored);
    flow.run(contract.provider(expected), OK);
    assertThat(merged).isEqualTo(flow.store.database.queryValue(stored));
  }
}
