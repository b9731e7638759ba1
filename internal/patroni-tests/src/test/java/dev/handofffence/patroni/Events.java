package dev.handofffence.patroni;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.FailoverView;
import java.io.IOException;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * The base of the tests of the {@code patroni} rail. Each test causes one event, with a new store.
 * The figures and logs are in {@code target/patroni}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
abstract class Events {

  Cluster cluster;
  Shop shop;
  String database;

  /** The URL of the store behind HAProxy. */
  String url;

  abstract Cluster startCluster() throws IOException;

  @BeforeAll
  void start() throws IOException {
    cluster = startCluster();
  }

  @BeforeEach
  void createDatabase(TestInfo test) throws IOException {
    String prefix = getClass().getSimpleName().replace("PatroniIT", "_");
    database = (prefix + test.getTestMethod().orElseThrow().getName()).toLowerCase(Locale.ROOT);
    cluster.awaitHealthy();
    cluster.query("CREATE DATABASE " + database);
    url = Cluster.url(cluster.proxyPort, database);
  }

  void deploy(boolean declaresSynchronous) throws IOException {
    shop = new Shop(database, url, cluster.directUrl(database), declaresSynchronous);
  }

  String pooledUrl() {
    return Cluster.url(cluster.poolerPort, database) + "&prepareThreshold=0";
  }

  void startWorkers(String workerUrl) {
    shop.startWorker(workerUrl);
    shop.startWorker(workerUrl);
    shop.takeOrders();
  }

  /** Starts two workers, and returns the process of the one that may die. */
  Process startWorkersWithAMortal() throws IOException {
    shop.startWorker(url);
    Process mortal = shop.startMortalWorker(url);
    shop.takeOrders();
    return mortal;
  }

  /** Kills only PostgreSQL. Patroni restarts it on the same disk, and starts a new timeline. */
  void crash() throws IOException {
    Programs.signal("KILL", cluster.primary().postgres());
  }

  void failOverAndBack() throws IOException {
    cluster.killPrimary();
    cluster.awaitHealthy();
    // If no scrape sees the recovery, the two outages look like one of over a minute, which pages.
    shop.alerts.awaitHealthyWorker();
    cluster.killPrimary();
  }

  void freezePrimary() throws IOException {
    Cluster.Node frozen = cluster.primary();
    frozen.signal("STOP");
    try {
      Programs.pass(80);
    } finally {
      frozen.signal("CONT");
    }
  }

  static void assertNobodyIsNeeded(Shop.Outcome outcome) {
    assertThat(outcome.lost()).as("lost orders").isZero();
    assertThat(outcome.forAnOperator()).as("orders for an operator").isEmpty();
    assertThat(outcome.pages()).as("pages").isEmpty();
    assertThat(outcome.secondsWithoutPayments())
        .as("seconds without payments")
        .isLessThanOrEqualTo(30);
  }

  static void assertLossIsReported(Shop.Outcome outcome) {
    assertThat(outcome.lost()).as("lost orders").isPositive();
    assertThat(outcome.pages()).contains("FenceFailoverDetected");
  }

  static void assertWorkerContradicts(Shop.Outcome outcome) {
    assertLossIsReported(outcome);
    assertThat(outcome.failovers().get(0).workers())
        .anyMatch(worker -> worker.answer() == FailoverView.Answer.CONTRADICTS);
  }

  @AfterEach
  void closeShop() {
    if (shop != null) {
      shop.close();
      shop = null;
    }
  }

  @AfterAll
  void stop() throws IOException {
    cluster.close();
  }
}
