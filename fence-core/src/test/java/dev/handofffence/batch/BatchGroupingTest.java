package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.TIMEOUT;
import static dev.handofffence.fixture.WorkerFixture.hourlyPolling;
import static dev.handofffence.fixture.WorkerFixture.until;
import static dev.handofffence.fixture.WorkerFixture.untilHealthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.batch.Bank.Mode;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which jobs share a file, and when it is sent. */
class BatchGroupingTest extends BatchFixture {

  @Test
  void runOnce_doesNotGather_andKeepsBothLimits() {
    enqueue(250);

    worker(payouts.definition(100, Duration.ofHours(1))).runOnce(230, TIMEOUT);

    assertThat(bank.files).containsExactlyInAnyOrder(100, 100, 30);
    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 230L, "READY/NO", 20L));
  }

  @Test
  void sizeBelowTheConcurrency_isKept() {
    enqueue(10);

    worker(payouts.definition(3, Duration.ZERO)).concurrency(8).runOnce(100, TIMEOUT);

    assertThat(bank.files).containsExactlyInAnyOrder(3, 3, 3, 1);
  }

  @Test
  void prioritiesAndRetryPolicies_shareAFile() {
    payouts.enqueue(queue, 1, 10, each -> each.priority(1 + each.payload() % 2));
    payouts.contract = payouts.contract.retryPolicy(RetryPolicy.maxAttempts(2));
    payouts.enqueue(queue, 11, 20, each -> each);

    run(100);

    assertThat(bank.files).containsExactly(20);
  }

  @Test
  void successorsOfAnOrderingKey_goIntoLaterFiles() {
    payouts.enqueue(queue, 1, 20, each -> each.orderingKey("account-" + each.payload() % 10));

    settle();

    assertAllPaid(20);
    assertThat(bank.paid().subList(0, 10)).allMatch(key -> Integer.parseInt(key) <= 10);
    assertThat(bank.files.get(0)).isEqualTo(10);
  }

  @Test
  void tenants_haveTheirOwnFiles_whichAreSentInTheirScope() {
    var notice = WorkContract.of("n", Integer.class, Void.class, ProviderSafety.MANUAL_RESOLUTION);
    payouts.contract = notice.sendTimeLimit(TIMEOUT);
    payouts.enqueue(queue.scope("a"), 1, 12, each -> each);
    payouts.enqueue(queue.scope("b"), 13, 32, each -> each);
    ThreadLocal<String> tenant = new ThreadLocal<>();
    WorkQueue bound =
        WorkQueue.builder(DSL.using(store.runtime(), SQLDialect.POSTGRES))
            .scopeBinder(scope -> {
              tenant.set(scope);
              return tenant::remove;
            })
            .build();
    List<String> files = new CopyOnWriteArrayList<>();

    Worker.builder(bound)
        .dispatcher(store.dispatcher())
        .register(
            WorkDefinition.of(payouts.contract)
                .authorize((tx, job) -> job.scope().equals(tenant.get()))
                .sendBatch(
                    100,
                    Duration.ZERO,
                    jobs -> {
                      List<String> scopes = jobs.stream().map(Work::scope).distinct().toList();
                      files.add(tenant.get() + " " + scopes + " " + jobs.size());
                      return job -> Outcome.applied(null);
                    }))
        .runOnce(100, TIMEOUT);

    assertThat(files).containsExactlyInAnyOrder("a [a] 12", "b [b] 20");
  }

  @Test
  void gatheringWorker_holdsNoLease() {
    enqueue(5);

    try (Worker worker = worker(payouts.definition(100, Duration.ofHours(1))).start()) {
      untilHealthy(worker);
    }

    assertThat(store.database.queryValue("SELECT count(*) FROM durable.permit")).isEqualTo("0");
  }

  @Test
  @Tag("slow")
  void retries_gatherIntoOneFile() {
    payouts.contract =
        payouts.contract.retryPolicy(
            RetryPolicy.maxAttempts(5).backoff(Duration.ofMillis(300), Duration.ofMillis(300)));
    enqueue(50);
    bank.next.add(Mode.UNAVAILABLE);
    List<Long> uploadedAt = new CopyOnWriteArrayList<>();
    bank.duringUpload = () -> uploadedAt.add(System.nanoTime());

    try (Worker worker = worker(payouts.definition(100, Duration.ofSeconds(2))).start()) {
      untilPaid(50);
      untilHealthy(worker);
    }

    assertAllPaid(50);
    assertThat(bank.files).containsExactly(50);
    assertThat(Duration.ofNanos(uploadedAt.get(1) - uploadedAt.get(0)))
        .isGreaterThan(Duration.ofSeconds(2));
  }

  @Test
  void gatheringAndFullFiles_needNoPeriodicPoll() {
    enqueue(50);

    var definition = payouts.definition(20, Duration.ofMillis(300));
    try (Worker worker = hourlyPolling(worker(definition)).concurrency(1).start()) {
      untilPaid(50);
      untilHealthy(worker);
    }

    assertThat(bank.files).containsExactly(20, 20, 10);
  }

  @Test
  void twoWorkers_payEachJobOnce() {
    enqueue(300);

    try (Worker one = worker(payouts.definition()).start();
        Worker two = worker(payouts.definition()).start()) {
      untilPaid(300);
      until(() -> one.health().isHealthy() && two.health().isHealthy());
    }

    assertAllPaid(300);
    assertThat(bank.files).hasSizeLessThan(10);
  }

  @Test
  @Tag("slow")
  void slowMember_closesTheBatch_andTheRestFollows() {
    payouts.contract = payouts.contract.sendTimeLimit(Duration.ofSeconds(6));
    enqueue(20);
    payouts.atAuthorization(3, key -> pass(Duration.ofSeconds(3)));

    settle();

    assertAllPaid(20);
    assertThat(bank.files.get(0)).isLessThanOrEqualTo(3);
  }

  @Test
  @Tag("slow")
  void timeLimit_countsFromTheFirstHandoff() {
    payouts.contract = payouts.contract.sendTimeLimit(Duration.ofSeconds(2));
    enqueue(2);
    payouts.atAuthorization(2, key -> pass(Duration.ofMillis(1200)));
    whileTheFileIsBuilt(() -> pass(Duration.ofMillis(800)));

    run(2);

    assertThat(bank.files).doesNotContain(2);
    settle();
    assertAllPaid(2);
  }
}
