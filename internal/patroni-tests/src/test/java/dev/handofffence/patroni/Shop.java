package dev.handofffence.patroni;

import static dev.handofffence.patroni.Programs.await;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** A new store that takes three orders a second, and is judged by the provider's records. */
final class Shop implements AutoCloseable {

  /** Lets a failover lose the attempts of jobs whose enqueue it keeps. */
  private static final Duration DELAY = Duration.ofSeconds(2);

  /**
   * What became of an event.
   *
   * @param lost the accepted orders that the database has lost
   * @param secondsWithoutPayments the longest time in which the database accepted writes, but one
   *     contract had no charge
   * @param forAnOperator the orders that stay open, except for those in {@code inFlight}
   * @param inFlight the orders that stay open because the mortal worker had claimed them
   */
  record Outcome(
      int orders,
      int lost,
      long secondsWithoutPayments,
      List<Integer> forAnOperator,
      List<Integer> inFlight,
      Set<String> pages,
      List<FailoverView> failovers) {}

  final Provider provider = new Provider();
  final Alerts alerts = new Alerts();
  final WorkOperator operator;
  private final String event;
  private final Programs programs;
  private final DSLContext db;
  private final WorkQueue queue;
  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(4);
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final AtomicInteger accepted = new AtomicInteger();
  private final List<Instant> writes = new CopyOnWriteArrayList<>();
  private final String probeUrl;
  private ScheduledFuture<?> checkouts;
  private Instant startedAt;
  private boolean hasWorker;

  /**
   * Deploys the store.
   *
   * @param probeUrl the quickest way to the primary, for measuring when it accepts writes
   */
  Shop(String event, String url, String probeUrl, boolean declaresSynchronous) throws IOException {
    this.event = event;
    this.probeUrl = probeUrl;
    programs = new Programs(event);
    HikariDataSource pool = open(Payments.pool(url));
    WorkStore.of(pool)
        .deploy()
        .declareSynchronousReplication(declaresSynchronous, AuditInfo.reason(event).actor("rail"));
    db = DSL.using(pool, SQLDialect.POSTGRES);
    db.execute("CREATE TABLE orders (id integer PRIMARY KEY, allowed boolean NOT NULL, paid text)");
    db.execute("CREATE TABLE probe ()");
    queue = WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES));
    operator = WorkOperator.of(pool);
    open(alerts.metrics.watch(operator));
  }

  private <T extends AutoCloseable> T open(T resource) {
    resources.add(0, resource);
    return resource;
  }

  /** Starts a worker in this process. The metrics are those of the first one. */
  void startWorker(String url) {
    WorkQueue own =
        WorkQueue.builder(DSL.using(open(Payments.pool(url)), SQLDialect.POSTGRES))
            .listener(alerts.metrics)
            .build();
    Worker worker =
        open(
            Payments.worker(own, "survivor", provider.port())
                .useNotifications(!url.contains("prepareThreshold=0"))
                .start());
    if (!hasWorker) {
      alerts.metrics.watch(worker);
      hasWorker = true;
    }
  }

  Process startMortalWorker(String url) throws IOException {
    Process process =
        programs.start(
            Payments.MORTAL,
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            Payments.class.getName(),
            url,
            Integer.toString(provider.port()));
    await(
        "the mortal worker",
        () ->
            operator.workers().list().stream()
                .anyMatch(w -> w.displayName().equals(Payments.MORTAL)));
    return process;
  }

  /** Starts the orders, and returns once each contract has been charged a few times. */
  @SuppressWarnings("FutureReturnValueIgnored") // the tasks run until the timer is shut down
  void takeOrders() {
    checkouts = timer.scheduleWithFixedDelay(this::checkOut, 0, 330, MILLISECONDS);
    timer.scheduleWithFixedDelay(this::probe, 0, 1, SECONDS);
    timer.scheduleAtFixedRate(alerts::scrape, 0, Alerts.SCRAPE_SECONDS, SECONDS);
    await("the first payments", () -> provider.charges.size() >= 12);
    startedAt = Instant.now();
  }

  /** A customer whose checkout fails submits the same order again. */
  private void checkOut() {
    int order = accepted.get();
    try {
      submit(order);
      accepted.incrementAndGet();
    } catch (RuntimeException e) {
      // The next checkout repeats the order.
    }
  }

  private void submit(int order) {
    db.transaction(tx -> {
      String id = Integer.toString(order);
      queue.in(tx).enqueue(Payments.contractOf(order).request("order-" + id, id).delay(DELAY));
      tx.dsl()
          .execute(
              "INSERT INTO orders VALUES (?, ?) ON CONFLICT DO NOTHING",
              order,
              Payments.isAuthorized(order));
    });
  }

  private void probe() {
    try (var direct = DSL.using(probeUrl)) {
      direct.execute("INSERT INTO probe DEFAULT VALUES");
      writes.add(Instant.now());
    } catch (RuntimeException e) {
      // The database is down.
    }
  }

  /**
   * Waits until payments have resumed and only an operator can do more. Enqueues the lost orders
   * again as docs/operations/recovery.md says, and fails on a wrong charge or a false report.
   */
  Outcome judge() throws IOException {
    int next = accepted.get() + 1;
    await(
        "new payments",
        () ->
            Payments.CONTRACTS.stream()
                .allMatch(each -> isPaid(each, next) || waitsForARelease(each)));
    checkouts.cancel(false);
    Instant endedAt = Instant.now();
    Set<Integer> kept = db.fetch("SELECT id FROM orders").intoSet(0, Integer.class);
    List<Integer> lost =
        IntStream.range(0, accepted.get() - 1).boxed().filter(o -> !kept.contains(o)).toList();
    lost.forEach(this::submit);
    await("the remaining jobs", this::isIdle);
    alerts.awaitRefresh();

    Map<Integer, String> paid =
        db.fetch("SELECT id, coalesce(paid, 'UNKNOWN') FROM orders")
            .intoMap(row -> row.get(0, Integer.class), row -> row.get(1, String.class));
    List<Integer> open = paid.keySet().stream().filter(o -> "UNKNOWN".equals(paid.get(o))).toList();
    Set<Integer> inFlight = claimedByTheMortalWorker();
    Outcome outcome =
        new Outcome(
            accepted.get(),
            lost.size(),
            secondsWithoutPayments(endedAt),
            open.stream().filter(order -> !inFlight.contains(order)).toList(),
            open.stream().filter(inFlight::contains).toList(),
            alerts.pages(programs),
            operator.failovers().list());
    report(outcome);
    for (int order = 0; order <= accepted.get(); order++) {
      long charges = provider.chargesOf(order);
      assertThat(charges)
          .as("the charges of order %d", order)
          .isLessThanOrEqualTo(!Payments.isAuthorized(order) ? 0 : 1);
      assertThat(paid.get(order))
          .as("the report for order %d", order)
          .isNotEqualTo(charges == 0 ? "YES" : "NO");
    }
    return outcome;
  }

  private boolean waitsForARelease(WorkContract<?, ?> contract) {
    return contract.equals(Payments.MANUAL)
        && operator.failovers().list().stream().anyMatch(failover -> !failover.hasIntactSends());
  }

  private boolean isPaid(WorkContract<?, ?> contract, int fromOrder) {
    return provider.charges.stream()
        .anyMatch(c -> c.order() >= fromOrder && Payments.contractOf(c.order()).equals(contract));
  }

  /**
   * Lookups must settle their jobs, unless the one repeat that {@code ruledOut} permits is
   * unanswered and is not found.
   */
  private boolean isIdle() {
    return db.fetch(
            """
            SELECT 1 FROM durable.work_state w
            WHERE state IN ('ready', 'leased') OR state = 'suspended' AND contract_name = 'lookup'
              AND (reason = 'not_found' AND needs_attention
                   AND EXISTS (SELECT FROM durable.outcome o JOIN durable.permit p USING (scope_key, work_id)
                               WHERE o.work_id = w.work_id AND o.kind = 'ruled_out'
                                 AND p.granted_at > o.recorded_at AND p.state = 'unknown')) IS NOT TRUE
            UNION ALL SELECT 1 FROM durable.completion_event
            """)
        .isEmpty();
  }

  private Set<Integer> claimedByTheMortalWorker() {
    return db.fetch(
            """
            SELECT substr(idempotency_key, 7)::integer
            FROM durable.work JOIN durable.permit USING (scope_key, work_id) JOIN durable.worker ON worker_id = lease_owner
            WHERE display_name = ?
            """,
            Payments.MORTAL)
        .intoSet(0, Integer.class);
  }

  private long secondsWithoutPayments(Instant endedAt) {
    List<Instant> recoveries =
        IntStream.range(1, writes.size())
            .filter(i -> writes.get(i).isAfter(writes.get(i - 1).plusSeconds(8)))
            .mapToObj(writes::get)
            .toList();
    long longest = 0;
    for (WorkContract<?, ?> contract : Payments.CONTRACTS) {
      Instant previous = startedAt;
      for (Provider.Charge charge : provider.charges) {
        Instant at = charge.at();
        if (Payments.contractOf(charge.order()).equals(contract)
            && at.isAfter(previous)
            && at.isBefore(endedAt)) {
          Instant since =
              recoveries.stream()
                  .filter(at::isAfter)
                  .reduce(previous, (a, b) -> a.isAfter(b) ? a : b);
          longest = Math.max(longest, Duration.between(since, at).toSeconds());
          previous = at;
        }
      }
    }
    return longest;
  }

  private void report(Outcome outcome) throws IOException {
    String line =
        "%s: %d orders, %d lost, %d s without payments, %d for an operator, %d in flight, pages %s, failovers %s%n"
            .formatted(
                event,
                outcome.orders,
                outcome.lost,
                outcome.secondsWithoutPayments,
                outcome.forAnOperator.size(),
                outcome.inFlight.size(),
                outcome.pages,
                outcome.failovers.stream()
                    .map(each ->
                        each.workers().stream().map(w -> w.name() + " " + w.answer()).toList())
                    .toList());
    Files.writeString(
        programs.directory.resolveSibling("results.txt"),
        line,
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    programs.close();
    for (AutoCloseable resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        throw new IllegalStateException("Cannot close the shop", e);
      }
    }
    provider.close();
  }
}
