package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.TIMEOUT;
import static dev.handofffence.fixture.WorkerFixture.closesCleanly;
import static dev.handofffence.fixture.WorkerFixture.until;
import static dev.handofffence.fixture.WorkerFixture.untilHealth;
import static dev.handofffence.fixture.WorkerFixture.untilHealthy;
import static dev.handofffence.fixture.WorkerFixture.untilSucceeded;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests batches whose handoffs or calls are slow or hang, and the shutdown of their worker. */
@Tag("slow")
class BatchStallTest extends BatchFixture {

  private final CompletableFuture<Void> reached = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  /** Ignores interrupts. */
  private void hangOnce() {
    if (reached.complete(null)) {
      released.join();
    }
  }

  @AfterEach
  void release() {
    released.complete(null);
  }

  @Test
  void slowUpload_keepsItsLeases() {
    payouts.contract = payouts.contract.leaseDuration(Duration.ofSeconds(3));
    enqueue(20);
    bank.duringUpload = () -> pass(Duration.ofSeconds(4));

    run(20);

    assertAllPaid(20);
    assertThat(bank.files).containsExactly(20);
  }

  @Test
  void lostLeaseOfOneMember_interruptsTheUpload() {
    payouts.contract = payouts.contract.leaseDuration(Duration.ofSeconds(3));
    enqueue(5);
    bank.duringUpload =
        () -> {
          bank.duringUpload = () -> {};
          Background.run(() -> store.expireLease(payouts.find("3").workId())).join();
          new CountDownLatch(1).await();
        };

    run(5);
    assertThat(payouts.audit()).isEqualTo(Map.of("SUSPENDED/UNKNOWN", 5L));
    assertThat(historyOf("1")).contains("timeout");
    settle();

    assertAllPaid(5);
  }

  @Test
  void uploadThatNeverReturns_takesOneSlot_andItsJobsAreNotSentAgain() {
    payouts.contract = payouts.contract.timeout(Duration.ofSeconds(4));
    enqueue(12);
    bank.duringUpload = this::hangOnce;
    var builder = worker(payouts.definition()).concurrency(2).stallThreshold(Duration.ofSeconds(1));

    try (Worker worker = builder.start()) {
      reached.join();
      until(() -> count("state = 'suspended'") > 0);
      untilHealth(worker, health -> health.stuck() > 0);
      assertThat(worker.health().stuck()).isOne();
      payouts.enqueue(queue.scope("other"), 21, 21, each -> each);
      until(() -> bank.paid().contains("21"));
      assertThat(worker.health().isHealthy()).isTrue();
      released.complete(null);
      until(() -> count("true") == 0);
    }

    assertAllPaid(13);
  }

  @Test
  void handoffThatNeverReturns_releasesTheOtherJobs() {
    payouts.contract = payouts.contract.sendTimeLimit(Duration.ofSeconds(2));
    enqueue(6);
    payouts.atAuthorization(3, key -> hangOnce());

    try (Worker worker = worker(payouts.definition()).start()) {
      reached.join();
      until(() -> bank.books.size() == 5);
      released.complete(null);
      untilPaid(6);
      untilHealthy(worker);
    }

    assertAllPaid(6);
    assertThat(bank.lookups).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void lockedSeller_costsNoOtherMemberItsFile(int locked) throws SQLException {
    payouts.contract = payouts.contract.sendTimeLimit(Duration.ofSeconds(10)); // the default
    for (int seller = 1; seller <= 5; seller++) {
      payouts.enqueue(queue, seller, seller, request -> request);
    }

    try (Connection other = store.database.runtime().getConnection();
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      statement.execute("UPDATE public.seller SET budget = 1 WHERE id = " + locked);
      run(5);
      other.rollback();
    }

    assertThat(bank.files).containsExactly(4);
    assertThat(historyOf("" + locked)).contains("handoff_lock_timeout");
    settle();
    assertAllPaid(5);
  }

  @Test
  void otherContracts_runBesideALargeBatch() {
    WorkContract<String, String> mail = Store.testContract(ProviderSafety.MANUAL_RESOLUTION);
    var mails = WorkDefinition.of(mail).alwaysAuthorized().send(job -> Outcome.applied("sent"));
    enqueue(700);
    payouts.atAuthorization(450, key -> untilSucceeded(store, store.enqueue(mail)));
    bank.duringUpload = () -> untilSucceeded(store, store.enqueue(mail));

    try (Worker worker = worker(payouts.definition(), mails).concurrency(3).start()) {
      until(() -> payouts.completed.size() == 700);
      untilHealthy(worker);
    }

    assertThat(bank.files).containsExactly(700);
    assertAllPaid(700);
  }

  @Test
  void drain_sendsWhatIsClaimed_andClaimsNoMore() {
    enqueue(20);
    payouts.atAuthorization(2, key -> hangOnce());

    try (Worker worker = worker(payouts.definition()).concurrency(4).start()) {
      reached.join();
      assertThat(worker.drain(Duration.ZERO)).isFalse();
      released.complete(null);
      assertThat(closesCleanly(worker)).isTrue();
    }

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 4L, "READY/NO", 16L));
  }

  @Test
  void stopDuringAHungHandoff_leavesNoMemberUnknown() {
    enqueue(20);
    payouts.atAuthorization(11, key -> hangOnce());

    try (Worker worker = worker(payouts.definition()).drainTimeout(Duration.ZERO).start()) {
      reached.join();
      CompletableFuture<Void> closed = Background.run(worker::close);
      until(() -> count("state = 'ready' AND lease_generation > 0") >= 10);
      released.complete(null);
      closed.join();
    }

    assertThat(payouts.audit()).isEqualTo(Map.of("READY/NO", 20L));
    settle();
    assertThat(bank.files).containsExactly(20);
  }

  @Test
  void stopDuringTheUpload_recordsItsAnswers() {
    enqueue(20);
    bank.duringUpload = this::hangOnce;

    try (Worker worker =
        worker(payouts.definition()).drainTimeout(Duration.ZERO).stopTimeout(TIMEOUT).start()) {
      reached.join();
      assertThat(worker.health().running()).isOne();
      CompletableFuture<Void> closed = Background.run(worker::close);
      pass(Duration.ofMillis(200));
      released.complete(null);
      closed.join();
    }

    assertAllPaid(20);
  }

  @Test
  void rejectedThread_requeuesTheWholeBatch() {
    enqueue(5);
    AtomicBoolean isAsked = new AtomicBoolean();

    worker(payouts.definition())
        .threadPool(task -> {
          isAsked.set(true);
          throw new RejectedExecutionException();
        })
        .runOnce(5, TIMEOUT);

    assertThat(isAsked).isTrue();
    assertThat(payouts.audit()).isEqualTo(Map.of("READY/NO", 5L));
  }
}
