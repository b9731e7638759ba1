package dev.handofffence.patroni;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.postgres.Ports;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

/** With an asynchronous standby, nothing is charged twice, and every promotion pages. */
class AsynchronousPatroniIT extends Events {

  private static final AuditInfo AUDIT = AuditInfo.reason("rail");

  @Override
  Cluster startCluster() throws IOException {
    return new Cluster("asynchronous", 2, /* isSynchronous= */ false).start();
  }

  @Test
  void switchover() throws IOException {
    start(url);
    cluster.switchOver();
    assertOneCommandSuffices();
  }

  @Test
  void switchoverBehindPgBouncer() throws IOException {
    start(pooledUrl());
    cluster.switchOver();
    assertOneCommandSuffices();
  }

  @Test
  void postgresIsKilled() throws IOException {
    start(url);
    crash();
    assertOneCommandSuffices();
  }

  /** This and the next event may lose a commit, so only the provider's records are judged. */
  @Test
  void failoverAndBack() throws IOException {
    start(url);
    failOverAndBack();
    shop.judge();
  }

  @Test
  void primaryIsFrozen() throws IOException {
    start(url);
    freezePrimary();
    shop.judge();
  }

  @Test
  void standbyIsBehind() throws IOException {
    start(url);
    cluster.lag();
    cluster.killPrimary();
    assertWorkerContradicts(shop.judge());
  }

  @Test
  void standbyIsBehindUnderAFalseDeclaration() throws IOException {
    deploy(/* declaresSynchronous= */ true);
    Process mortal = startWorkersWithAMortal();
    cluster.lag();
    cluster.killPrimary(mortal);
    assertWorkerContradicts(shop.judge());
  }

  @Test
  void standbyIsBehindAndTheOnlyWorkerDies() throws IOException {
    deploy(/* declaresSynchronous= */ true);
    Process mortal = shop.startMortalWorker(url);
    shop.takeOrders();
    cluster.lag();
    cluster.killPrimary(mortal);
    shop.startWorker(url);

    Shop.Outcome outcome = shop.judge();

    assertLossIsReported(outcome);
    FailoverView failover = outcome.failovers().get(0);
    assertThat(
            shop.operator
                .dryRun()
                .failovers()
                .confirmNoDataLoss(failover.id(), AUDIT)
                .preview()
                .consequences())
        .containsKey(Consequence.SENT_TWICE_IF_LOST);
  }

  @Test
  void workerIsFrozen() throws IOException {
    deploy(/* declaresSynchronous= */ false);
    Process mortal = shop.startMortalWorker(url);
    shop.takeOrders();
    freezeDuringARequest(mortal, order -> Payments.contractOf(order).equals(Payments.LOOKUP));
    shop.startWorker(url);
    Programs.pass(90);
    Programs.signal("CONT", List.of(mortal.pid()));
    assertThat(shop.judge().forAnOperator()).isEmpty();
  }

  /** A second proxy takes over the port, and the first one keeps its connections but is frozen. */
  @Test
  void connectionsGoSilent() throws IOException {
    deploy(/* declaresSynchronous= */ false);
    int port = Ports.reserve();
    Process proxy = startProxy(port);
    startWorkers(Cluster.url(port, database));
    cluster.startProxy(port, "-sf", Long.toString(proxy.pid()));
    Programs.pass(2);
    Programs.signal("STOP", List.of(proxy.pid()));
    assertThat(shop.judge().forAnOperator()).isEmpty();
  }

  /** The request leaves no charge, so its job waits for as long as the worker has a session. */
  @Test
  void machineOfAWorkerVanishes() throws IOException {
    deploy(/* declaresSynchronous= */ false);
    int port = Ports.reserve();
    Process proxy = startProxy(port);
    Process mortal = shop.startMortalWorker(Cluster.url(port, database));
    shop.takeOrders();
    freezeDuringARequest(
        mortal,
        order -> Payments.contractOf(order).equals(Payments.LOOKUP) && Payments.isDeclined(order));
    Programs.signal("STOP", List.of(proxy.pid()));
    mortal.destroyForcibly();
    shop.startWorker(url);
    Programs.await("the lost worker", () -> lostWorkers().size() == 1);

    assertThat(shop.operator.workers().disconnect(lostWorkers().get(0).workerId(), AUDIT))
        .isNotEmpty();

    assertThat(shop.judge().forAnOperator()).isEmpty();
  }

  /** The workers cannot confirm an asynchronous promotion, even one that has lost nothing. */
  private void assertOneCommandSuffices() throws IOException {
    Shop.Outcome outcome = shop.judge();
    assertThat(outcome.lost()).as("lost orders").isZero();
    assertThat(outcome.pages()).contains("FenceFailoverDetected");

    shop.operator.failovers().confirmNoDataLoss(outcome.failovers().get(0).id(), AUDIT);

    assertThat(shop.operator.failovers().list()).allMatch(FailoverView::isLossless);
    assertThat(shop.operator.failovers().ambiguousJobs()).isEmpty();
  }

  private void start(String workerUrl) throws IOException {
    deploy(/* declaresSynchronous= */ false);
    startWorkers(workerUrl);
  }

  private Process startProxy(int port) throws IOException {
    Process proxy = cluster.startProxy(port);
    Programs.pass(5); // until its checks have found the primary
    return proxy;
  }

  private List<WorkerView> lostWorkers() {
    return shop.operator.workers().list().stream()
        .filter(worker -> worker.state() == WorkerView.State.LOST)
        .toList();
  }

  private void freezeDuringARequest(Process worker, IntPredicate isWanted) throws IOException {
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    CompletableFuture<Void> frozen = new CompletableFuture<>();
    shop.provider.onRequestOfTheMortal =
        order -> {
          if (isWanted.test(order)) {
            arrived.complete(null);
            frozen.join();
          }
        };
    arrived.join();
    Programs.signal("STOP", List.of(worker.pid()));
    frozen.complete(null);
  }
}
