package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An executor is told when it should stop, and kept alive as long as it need not. */
@Timeout(300)
class RunOnceTokenTest {

  private static final Duration SHORT = Duration.ofSeconds(6);

  private static final WirePoint RENEWAL =
      WirePoint.before(sql -> sql.contains("set \"lease_expires_at\""));

  private static Store store;

  private final CountDownLatch running = new CountDownLatch(1);
  private final CountDownLatch mayEnd = new CountDownLatch(1);
  private final WorkContract<String, String> definition =
      Store.definition(ProviderSafety.PROVIDER_KEYED, Store.SOON)
          .timeout(Duration.ofMinutes(10))
          .leaseDuration(SHORT);
  private final Body<String, String> executors =
      given -> {
        running.countDown();
        return awaitEnd(given.cancellation());
      };
  private Worker.Builder worker;
  private UUID work;

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @BeforeEach
  void accept() {
    worker = store.worker(definition, executors);
    work = store.enqueue(definition);
  }

  @Test
  void lease_isRenewedForAsLongAsTheExecutorRuns() throws Exception {
    CompletableFuture<RunResult> pass = start(CancellationToken.none());
    String granted = leaseEnd();

    // Well past the lease: it would have ended without renewals.
    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(
            () ->
                store.database.queryValue(
                    "SELECT lease_expires_at > '%s'::timestamptz + interval '6 s' FROM durable.dispatch WHERE work_id = '%s'"
                        .formatted(granted, work)),
            "t"::equals);
    mayEnd.countDown();

    assertThat(pass.get().succeeded()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void token_firesWhenTheLeaseIsLost() throws Exception {
    CompletableFuture<RunResult> pass = start(CancellationToken.none());

    store.expireLease(work);

    assertThat(pass.get().retried()).isEqualTo(1);
    assertThat(store.history(work)).endsWith("no_effect:stopped");
  }

  @Test
  void token_firesAtTheEndOfTheLease_whileTheTripOfTheRenewalHangs() throws Exception {
    try (WireProxy proxy = store.database.proxy()) {
      GatedConnections gated = through(proxy);
      WireFault renewal = proxy.hold(RENEWAL);
      CompletableFuture<RunResult> pass = start(CancellationToken.none());
      gated.hold();

      renewal.awaitReached();

      Awaitility.await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> store.history(work), h -> h.endsWith("no_effect:stopped"));
      gated.open();
      assertThat(pass.get().retried()).isEqualTo(1);
    }
  }

  /** A connection whose server is silent once cost the lease of a healthy attempt. */
  @Test
  void renewalThatHangs_isTriedOnANewConnection() throws Exception {
    try (WireProxy proxy = store.database.proxy()) {
      through(proxy);
      WireFault renewal = proxy.hold(RENEWAL);
      CompletableFuture<RunResult> pass = start(CancellationToken.none());
      String granted = leaseEnd();

      renewal.awaitReached();

      Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> !leaseEnd().equals(granted));
      mayEnd.countDown();
      assertThat(pass.get().succeeded()).isEqualTo(1);
    }
  }

  /** Gates what the thread that renews leases opens. */
  private GatedConnections through(WireProxy proxy) {
    GatedConnections gated =
        new GatedConnections(
            store.database.through(proxy, DurableDatabase.RUNTIME), "handoff-fence-leases"::equals);
    worker = store.builder(gated).register(Body.executor(definition, executors));
    return gated;
  }

  /** Nothing of the old epoch may be recorded any more, so no attempt should go on in it. */
  @Test
  void token_firesWhenTheEpochWasRotated() throws Exception {
    try (Store rotated = new Store()) {
      worker = rotated.worker(definition, executors);
      rotated.enqueue(definition);
      CompletableFuture<RunResult> pass = start(CancellationToken.none());

      rotated.rotateEpoch();

      assertThat(pass.get().stoppedBy()).contains(Problem.EPOCH_MISMATCH);
    }
  }

  @Test
  void token_firesWhenCancellationWasRequested() throws Exception {
    CompletableFuture<RunResult> pass = start(CancellationToken.none());

    store.requestCancellation(work);

    assertThat(pass.get().finished()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("canceled");
  }

  @Test
  void token_firesWhenThePassIsCancelled() throws Exception {
    CancellationSource shutdown = new CancellationSource();
    CompletableFuture<RunResult> pass = start(shutdown.token());

    shutdown.cancel();

    assertThat(pass.get().retried()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("ready");
  }

  @Test
  void token_firesAtTheDeadline() throws Exception {
    CompletableFuture<RunResult> pass = start(CancellationToken.none());

    store.passDeadline(work);

    assertThat(pass.get().finished()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("failed");
  }

  @Test
  void cancelledPass_claimsNothing() {
    CancellationSource shutdown = new CancellationSource();
    shutdown.cancel();

    assertThat(worker.runOnce(8, Duration.ofMinutes(5), shutdown.token()).claimed()).isZero();
    assertThat(store.state(work)).isEqualTo("ready");
  }

  private CompletableFuture<RunResult> start(CancellationToken token) throws InterruptedException {
    CompletableFuture<RunResult> pass =
        Background.supply(() -> worker.runOnce(1, Duration.ofMinutes(5), token));
    assertThat(running.await(300, TimeUnit.SECONDS)).isTrue();
    return pass;
  }

  private String leaseEnd() {
    return store.database.queryValue(
        "SELECT lease_expires_at FROM durable.dispatch WHERE work_id = '%s'".formatted(work));
  }

  private WorkExit<String> awaitEnd(CancellationToken cancellation) throws InterruptedException {
    while (!mayEnd.await(10, TimeUnit.MILLISECONDS)) {
      if (cancellation.isCancelled()) {
        return WorkExit.retryBeforeEffect("stopped");
      }
    }
    return WorkExit.succeeded("sent");
  }
}
