package dev.handofffence.benchmarks;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.testing.WireProxy;
import dev.handofffence.worker.Worker;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Measures how one worker fires subscriptions that are all due at the same time, beside a schedule
 * that runs every second. All jobs are paused, so that their round trips are not counted.
 */
final class BillingDay {

  static final String KEY = "billing-day";

  private static final Section SECTION = new Section(KEY);
  private static final List<Integer> SIZES = List.of(10_000, 100_000);
  private static final int MAX_ROUND_TRIPS = 2;
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  private static final WorkContract<Renewal, String> RENEW =
      WorkContract.of("renew", Renewal.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  record Renewal(String card, long cents) {}

  /** The round trips are all of the worker's, divided by the number of subscriptions. */
  private record Result(int subscriptions, double seconds, double roundTrips, long lostRuns) {}

  private BillingDay() {}

  /** Runs one round, replaces the scenario's section of the page, and returns the missed bounds. */
  static List<String> run(double scale, Path page) throws Exception {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    var table =
        new StringBuilder(
            "| Subscriptions | Time (s) | Round trips for each | Lost runs of the other schedule |\n"
                + "| ---: | ---: | ---: | ---: |");
    List<String> missedBounds = new ArrayList<>();
    try (var server = PeerThroughput.startServer()) {
      measure(server, scaled(SIZES.get(0), scale)); // the warm-up
      for (int size : SIZES) {
        Result result = measure(server, scaled(size, scale));
        table.append(
            Report.format(
                "\n| %,d | %,.1f | %.2f | %d |",
                result.subscriptions, result.seconds, result.roundTrips, result.lostRuns));
        if (scale >= 1 && (result.roundTrips > MAX_ROUND_TRIPS || result.lostRuns > 0)) {
          missedBounds.add(KEY + " lost a run or needed too many round trips: " + result);
        }
      }
      String markdown =
          table + ScenarioRun.footer(KEY, 1, scale, load, ScenarioRun.version(server));
      System.out.println(markdown);
      ScenarioRun.write(page, SECTION, markdown);
    }
    return missedBounds;
  }

  private static int scaled(int size, double scale) {
    return Math.max(1, (int) Math.round(size * scale));
  }

  private static Result measure(PostgresCluster server, int subscriptions) throws Exception {
    try (var database = new Database(server.jdbcUrl("postgres", "postgres"));
        var proxy = WireProxy.start("127.0.0.1", server.port())) {
      database.create();
      String proxiedUrl =
          database.url().replace(":" + server.port() + "/", ":" + proxy.port() + "/");
      try (var direct = Database.pool(database.url(), 2);
          var proxied = Database.pool(proxiedUrl, 10)) {
        return measure(direct, proxied, proxy, subscriptions);
      }
    }
  }

  private static Result measure(
      DataSource direct, DataSource proxied, WireProxy proxy, int subscriptions) {
    DSLContext db = DSL.using(direct, SQLDialect.POSTGRES);
    WorkOperator operator = WorkOperator.of(direct);
    operator.flow().pause(FlowTarget.all(), AuditInfo.reason("benchmark"));
    WorkQueue queue = WorkQueue.of(DSL.using(proxied, SQLDialect.POSTGRES));
    WorkDefinition<Renewal, String> definition =
        WorkDefinition.of(RENEW).alwaysAuthorized().send(job -> Outcome.applied("paid"));
    Worker worker = Worker.builder(queue).register(definition).start();
    try (worker) {
      // Leaves time for storing the subscriptions.
      Instant dueAt =
          Instant.now().plusSeconds(8 + subscriptions / 5_000).truncatedTo(ChronoUnit.SECONDS);
      subscribe(queue, db, subscriptions, dueAt);
      queue.schedule(
          Schedule.every(Duration.ofSeconds(1), RENEW.request("tick", new Renewal("none", 0)))
              .startingAt(dueAt));
      Duration untilDue = Duration.between(Instant.now(), dueAt);
      if (untilDue.compareTo(Duration.ofSeconds(2)) < 0) {
        throw new IllegalStateException("Storing the subscriptions took too long");
      }
      long startedAt = System.nanoTime() + untilDue.toNanos();
      Shop.sleepUntil(startedAt);
      long roundTrips = proxy.count(() -> awaitFirings(db, dueAt)).roundTrips();
      double seconds = (System.nanoTime() - startedAt) / 1e9;
      // A lost run is counted when the schedule is next fired.
      awaitFirings(db, Instant.now());
      int jobs =
          db.fetchCount(DSL.table("durable.work"), DSL.condition("idempotency_key LIKE 's%'"));
      if (jobs != subscriptions) {
        throw new IllegalStateException(jobs + " jobs for " + subscriptions + " subscriptions");
      }
      long lostRuns = operator.schedules().find("default", "tick").orElseThrow().skippedRuns();
      return new Result(subscriptions, seconds, (double) roundTrips / subscriptions, lostRuns);
    }
  }

  /** Stores one subscription, and copies its row. */
  private static void subscribe(WorkQueue queue, DSLContext db, int count, Instant dueAt) {
    ZonedDateTime time = dueAt.atZone(ZoneOffset.UTC);
    queue.schedule(
        Schedule.monthly(
            time.getDayOfMonth(),
            time.toLocalTime(),
            "UTC",
            RENEW.request("subscription", new Renewal("pm_card_visa", 1_999))));
    db.execute(
        """
        INSERT INTO durable.schedule
        SELECT copy.* FROM durable.schedule s, generate_series(2, ?) n,
          jsonb_populate_record(s, jsonb_build_object('name', 'subscription-' || n)) copy
        """,
        count);
    db.execute("ANALYZE durable.schedule");
  }

  private static void awaitFirings(DSLContext db, Instant dueAt) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    String isDue = "SELECT min(due_at) <= ?::timestamptz FROM durable.schedule";
    while (db.fetchSingle(isDue, dueAt.toString()).get(0, boolean.class)) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("The schedules were not fired within " + TIMEOUT);
      }
      Shop.sleepUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(50));
    }
  }
}
