package dev.handofffence.patroni;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** With strict synchronous replication and a surviving worker, no event needs a person. */
class SynchronousPatroniIT extends Events {

  @Override
  Cluster startCluster() throws IOException {
    return new Cluster("synchronous", 3, /* isSynchronous= */ true).start();
  }

  @BeforeEach
  void declare() throws IOException {
    deploy(/* declaresSynchronous= */ true);
  }

  @Test
  void switchover() throws IOException {
    startWorkers(url);
    cluster.switchOver();
    judge();
  }

  @Test
  void switchoverBehindPgBouncer() throws IOException {
    startWorkers(pooledUrl());
    cluster.switchOver();
    judge();
  }

  @Test
  void postgresIsKilled() throws IOException {
    startWorkers(url);
    crash();
    judge();
  }

  @Test
  void nodeDies() throws IOException {
    startWorkers(url);
    cluster.killPrimary();
    judge();
  }

  @Test
  void nodeDiesWithAWorker() throws IOException {
    cluster.killPrimary(startWorkersWithAMortal());
    judge();
  }

  @Test
  void nodeDiesWhileAWorkerIsReplaced() throws IOException {
    Process mortal = startWorkersWithAMortal();
    Cluster.Node former = cluster.primary();
    former.signal("KILL");
    mortal.destroy();
    Programs.await("a new primary", () -> !cluster.primary().equals(former));
    shop.startWorker(url);
    judge();
  }

  @Test
  void failoverAndBack() throws IOException {
    startWorkers(url);
    failOverAndBack();
    judge();
  }

  @Test
  void primaryIsFrozen() throws IOException {
    startWorkers(url);
    freezePrimary();
    judge();
  }

  @Test
  void nodeIsDrained() throws Exception {
    Process mortal = startWorkersWithAMortal();
    Process patroni = cluster.primary().patroni;
    patroni.destroy();
    patroni.waitFor();
    mortal.destroy();
    judge();
  }

  @Test
  void everyNodeIsRestarted() throws IOException {
    startWorkers(url);
    assertThat(cluster.patronictl("restart", "shop", "--force")).contains("Success");
    judge();
  }

  @Test
  void synchronousStandbyDies() throws IOException {
    startWorkers(url);
    cluster.synchronousStandby().signal("KILL");
    judge();
  }

  @Test
  void proxyIsRestarted() throws Exception {
    startWorkers(url);
    cluster.proxy.destroyForcibly().waitFor();
    cluster.proxy = cluster.startProxy(cluster.proxyPort);
    judge();
  }

  private void judge() throws IOException {
    Shop.Outcome outcome = shop.judge();
    assertNobodyIsNeeded(outcome);
    assertThat(outcome.failovers()).allMatch(failover -> failover.acknowledgedAt().isPresent());
  }
}
