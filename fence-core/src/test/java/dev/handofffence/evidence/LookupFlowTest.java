package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.evidence.Bank.Reply.PAY;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a reconciler's lookups obey flow control. */
@Tag("slow")
class LookupFlowTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");
  private static final FlowTarget BANK = FlowTarget.ofProvider("bank");
  private static final List<String> ORDERS = List.of("a", "b", "c");

  @AutoClose private final Shop shop = new Shop();
  private final FlowAdmin flow = shop.store.operator().flow();
  private final AtomicInteger lookups = new AtomicInteger();

  @BeforeEach
  void suspendThreeJobs() {
    shop.deploy(Shop.contract(RECONCILE_BEFORE_RETRY).provider(Provider.named("bank")));
    shop.ifAbsent = Evidence.notFound();
    shop.afterLookup = lookups::incrementAndGet;
    ORDERS.forEach(order -> shop.attempt(order, PAY_THEN_TIME_OUT));
    shop.advance(Duration.ofMinutes(1));
    shop.reconciles = true;
  }

  @Test
  void pause_stopsLookupsUntilItEnds() {
    for (FlowTarget target :
        List.of(BANK, FlowTarget.ofContract(Shop.CONTRACT), FlowTarget.ofScope(Store.SCOPE))) {
      flow.pause(target, AuditInfo.reason("incident"));
      shop.run();
      assertThat(lookups).hasValue(0);
      flow.resume(target, AuditInfo.reason("over"));
    }

    shop.run();

    assertThat(ORDERS).extracting(shop::state).containsOnly(WorkState.SUCCEEDED);
  }

  @Test
  void lookupsAndSends_shareTheRate() {
    flow.overrideLimit(BANK, Limit.rate(1, Duration.ofHours(1)), AUDIT);

    shop.run();
    shop.enqueue("d");
    shop.runLater();
    assertThat(lookups).hasValue(1);
    assertThat(shop.bank.requests("d")).isZero();

    shop.advance(Duration.ofHours(1));
    shop.run();
    assertThat(lookups.get() + shop.bank.requests("d")).isEqualTo(2);
  }

  @Test
  void backgroundWorker_continuesAsTheRateAllows() {
    flow.overrideLimit(BANK, Limit.rate(1, Duration.ofSeconds(1)), AUDIT);

    Worker worker = shop.startWorker();
    try (worker) {
      for (int done = 1; done <= ORDERS.size(); done++) {
        Waits.until(
            shop.store.database,
            "SELECT count(*) = %d FROM durable.dispatch".formatted(ORDERS.size() - done));
        assertThat(lookups).hasValue(done);
        shop.advance(Duration.ofSeconds(1));
      }
    }
  }

  @Test
  void runningSend_takesThePlaceOfALookup() {
    flow.overrideLimit(BANK, Limit.concurrency(1), AUDIT);
    shop.enqueue("d");
    var resume = shop.freezeInSend("d");

    shop.run();
    assertThat(lookups).hasValue(0);

    resume.accept(PAY);
    shop.run();
    assertThat(lookups.get()).isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitingLookup_getsTheNextPlaceBeforeTheBacklog(boolean isPerScope) {
    flow.overrideLimit(isPerScope ? BANK.inScope(Store.SCOPE) : BANK, Limit.concurrency(1), AUDIT);
    shop.enqueue("d");
    var resume = shop.freezeInSend("d");
    shop.run();
    resume.accept(PAY);
    shop.enqueue("backlog");
    shop.reconciles = false;

    shop.run();
    assertThat(shop.bank.requests("backlog")).isZero();

    shop.reconciles = true;
    shop.run();
    assertThat(lookups.get()).isPositive();
    shop.runLater();
    assertThat(shop.bank.requests("backlog")).isOne();
  }

  @Test
  void runningLookup_takesAPlaceUntilItReturns() {
    flow.overrideLimit(BANK, Limit.concurrency(1), AUDIT);
    shop.store.database.execute("UPDATE durable.dispatch SET reconcile_at = 'infinity'");
    shop.attempt("lost", Bank.Reply.TIME_OUT);
    shop.advance(Duration.ofMinutes(1));
    AtomicInteger sentMeanwhile = new AtomicInteger(-1);
    shop.afterLookup =
        () -> {
          shop.attempt("d");
          sentMeanwhile.set(shop.bank.requests("d"));
        };

    shop.run();
    shop.run();

    assertThat(sentMeanwhile).hasValue(0);
    assertThat(shop.bank.requests("d")).isOne();
  }

  @Test
  void hold_delaysLookups() {
    shop.enqueue("d");
    shop.run(work -> WorkExit.throttled("too_many", Duration.ofMinutes(10)));

    shop.run();
    assertThat(lookups).hasValue(0);

    shop.runLater();
    assertThat(lookups).hasValue(ORDERS.size());
  }
}
