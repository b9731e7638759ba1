package dev.handofffence.okhttp;

import static dev.handofffence.okhttp.ChargeCard.CONTRACT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.okhttp.ChargeCard.Point;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills or freezes a worker process at each point of a payment. The provider has no idempotency
 * keys, no operator helps, and the provider's ledger is the judge.
 */
@Tag("nightly")
@Timeout(600)
@DisabledOnOs(OS.WINDOWS)
class StoppedWorkerTest {

  /**
   * As long as the test's timeout, so that only simulated time ends a lease. A worker whose own
   * clock ends the lease interrupts its sends, which would race with their writes.
   */
  private static final Duration LEASE = Duration.ofMinutes(10);

  private static final Path LOG = Path.of("target", "stopped-worker.log");

  private static final List<Order> ORDERS =
      Stream.of(Point.values())
          .flatMap(point -> Stream.of(Change.values()).map(change -> new Order(point, change)))
          .toList();

  @AutoClose private final Shop shop = new Shop();
  @AutoClose private final CardProvider provider = new CardProvider();
  private final WorkOperator operator = WorkOperator.of(shop.database);

  enum Fault {
    KILL,
    FREEZE,
    FREEZE_AND_LOSE_CONNECTIONS
  }

  enum Change {
    NONE,
    WITHDRAWAL,
    CANCELLATION
  }

  private record Order(Point point, Change change) {
    String name() {
      return point + "-" + change;
    }

    boolean isBetweenCheckAndWrite() {
      return point == Point.BEFORE_WRITE || point == Point.BEFORE_UNANSWERED_WRITE;
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyOrder_isChargedAtMostOnce(Fault fault) throws Exception {
    for (Order order : ORDERS) {
      shop.authorize(order.name());
      shop.queue.enqueueAndCommit(
          CONTRACT.timeout(LEASE).leaseDuration(LEASE).request(order.name(), ""));
    }
    Process worker = start();
    try {
      awaitEveryPoint(worker);
      inject(fault, worker);
      ORDERS.forEach(this::change);
      runAnotherWorkerForAnHour();
      if (fault == Fault.FREEZE) {
        assertThatUnsentOrdersAwaitTheWorker();
      }
      if (fault != Fault.KILL) {
        resume(worker);
        runAnotherWorkerForAnHour();
      }
    } finally {
      worker.destroyForcibly().waitFor();
    }

    assertThat(ORDERS).allSatisfy(order -> assertResult(fault, order));
  }

  private void assertResult(Fault fault, Order order) {
    int charges = provider.charges(order.name());
    boolean isKnownUnsent = fault != Fault.KILL || order.point == Point.BEFORE_HANDOFF;
    int wanted = order.change == Change.NONE && isKnownUnsent ? 1 : 0;
    Work<String, String> job = shop.queue.find(CONTRACT, order.name()).orElseThrow();
    boolean hasConflict =
        operator.conflicts().stream().anyMatch(each -> each.work().key().equals(order.name()));
    boolean wasWritten =
        order.point == Point.AFTER_WRITE || (order.isBetweenCheckAndWrite() && fault != Fault.KILL);
    String status = job.state() + " " + job.effect() + " " + job.code();
    assertThat(charges).as(status).isEqualTo(wasWritten ? 1 : wanted);
    if (fault == Fault.KILL && charges == 0 && order.point != Point.BEFORE_HANDOFF) {
      // Nobody can say that the request was not sent, and an empty lookup does not prove it.
      assertThat(job.code()).contains("not_found");
      assertThat(job.effect()).isEqualTo(Effect.UNKNOWN);
    } else {
      assertThat(job.state().isTerminal()).as(status).isTrue();
      assertThat(job.effect()).isEqualTo(charges == 1 ? Effect.YES : Effect.NO);
    }
    assertThat(hasConflict).isFalse();
  }

  private void assertThatUnsentOrdersAwaitTheWorker() {
    for (Order order : ORDERS) {
      if (order.point != Point.BEFORE_HANDOFF && order.point != Point.AFTER_WRITE) {
        var job = operator.list(WorkFilter.byKey(order.name()), 1).get(0);
        assertThat(job.code()).contains("awaiting_sender");
        assertThat(job.awaitedWorker()).contains(StoppedWorkerMain.NAME);
      }
    }
  }

  private Process start() throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Dorg.slf4j.simpleLogger.log.dev.handofffence=warn",
            "-cp",
            System.getProperty("java.class.path"),
            StoppedWorkerMain.class.getName(),
            shop.url(),
            provider.url())
        .redirectError(ProcessBuilder.Redirect.appendTo(LOG.toFile()))
        .start();
  }

  private static void awaitEveryPoint(Process worker) throws IOException {
    BufferedReader output = worker.inputReader(UTF_8);
    Set<String> reached = new HashSet<>();
    while (reached.size() < ORDERS.size()) {
      String line = output.readLine();
      assertThat(line).as("the worker's output after %s", reached).isNotNull();
      if (line.startsWith(StoppedWorkerMain.REACHED)) {
        reached.add(line);
      }
    }
  }

  private void inject(Fault fault, Process worker) throws Exception {
    if (fault == Fault.KILL) {
      worker.destroyForcibly().waitFor();
    } else {
      signal("-STOP", worker);
    }
    if (fault != Fault.FREEZE) {
      String terminate =
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
              + " WHERE datname = current_database() AND application_name = ?";
      await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> shop.db.fetch(terminate, StoppedWorkerMain.NAME).isEmpty());
    }
  }

  private static void resume(Process worker) throws Exception {
    await().atMost(Duration.ofMinutes(5)).pollDelay(StoppedWorkerMain.TIME_LIMIT).until(() -> true);
    signal("-CONT", worker);
    worker.getOutputStream().write('\n');
    worker.getOutputStream().flush();
    assertThat(worker.waitFor()).as("the worker's exit status; see %s", LOG).isZero();
  }

  private static void signal(String signal, Process worker) throws Exception {
    String command = "kill " + signal + " " + worker.pid();
    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
  }

  private void change(Order order) {
    if (order.change == Change.WITHDRAWAL) {
      shop.withdraw(order.name());
    } else if (order.change == Change.CANCELLATION) {
      shop.db.transaction(tx -> shop.queue.in(tx).cancel(CONTRACT, order.name()));
    }
  }

  /** Moves the jobs' times into the past, instead of waiting for the lease and the delay. */
  private void runAnotherWorkerForAnHour() {
    Worker.Builder worker =
        Worker.builder(shop.queue)
            .register(
                new ChargeCard(CONTRACT, provider.url(), (order, point) -> false).definition());
    for (int step = 0; step < 4; step++) {
      shop.db.execute(
          """
          UPDATE durable.dispatch
          SET due_at = due_at - passed, leased_at = leased_at - passed, lease_expires_at = lease_expires_at - passed,
              reconcile_at = reconcile_at - passed, quiet_since = quiet_since - passed
          FROM (SELECT interval '15 minutes') AS t (passed);
          UPDATE durable.worker SET heartbeat_at = heartbeat_at - interval '15 minutes'
          """);
      assertThat(worker.runOnce(100, Duration.ofMinutes(5)).stoppedBy()).isEmpty();
    }
  }
}
