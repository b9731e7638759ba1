package dev.handofffence.benchmarks;

import dev.handofffence.Amount;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementFormat;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;

/**
 * Measures the check of a settlement report in a JVM with a small heap, with and without amounts.
 * Beside it, {@code COPY} and one join compare the same file, but record nothing.
 */
final class SettlementCost {

  static final String KEY = "settlement";

  /** Optionally names the executable JAR of another version's CLI, which is measured too. */
  private static final String BASELINE_VARIABLE = "FENCE_BENCH_BASELINE_CLI";

  private static final Section SECTION = new Section(KEY);
  private static final List<Integer> SIZES = List.of(100_000, 1_000_000);
  private static final double MAX_RATIO = 1.2;
  private static final Instant END = Instant.parse("9999-01-01T00:00:00Z");

  private static final WorkContract<String, String> PAYOUT =
      WorkContract.of("payout", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION)
          .amount(cents -> Amount.ofMinorUnits(Long.parseLong(cents), "EUR"));

  /** Copies the one real job. The IDs ascend like real ones, and the provider keys are random. */
  private static final String COPY_JOB =
      """
      CREATE TEMP VIEW copies AS SELECT n, jsonb_build_object(
        'work_id', lpad(to_hex(n), 32, '0'), 'provider_key', md5(n::text), 'idempotency_key', 'p' || n) AS ids
      FROM generate_series(2, %d) n;
      INSERT INTO durable.work SELECT c.* FROM durable.work w, copies, jsonb_populate_record(w, ids) c;
      INSERT INTO durable.handoff SELECT c.* FROM durable.handoff h, copies, jsonb_populate_record(h, ids) c;
      INSERT INTO durable.permit SELECT c.* FROM durable.permit p, copies,
        jsonb_populate_record(p, ids || jsonb_build_object('reference', 'tr_' || n)) c;
      INSERT INTO durable.label SELECT c.* FROM durable.label l, copies,
        jsonb_populate_record(l, ids || jsonb_build_object('value', 'EUR 19.99 #' || n)) c
      """;

  private static final String EXPORT =
      """
      COPY (SELECT p.reference, w.provider_key, 'applied' AS status%s
            FROM durable.work w JOIN durable.permit p USING (scope_key, work_id) ORDER BY w.provider_key)
      TO STDOUT (FORMAT csv, HEADER)
      """;

  private static final String JOIN =
      """
      SELECT count(*) FROM report r
        FULL JOIN (durable.work w JOIN durable.permit p USING (scope_key, work_id)
                   JOIN durable.label l USING (scope_key, work_id)) ON w.provider_key = r.provider_key
      WHERE (r.reference, r.currency || ' ' || r.amount)
        IS DISTINCT FROM (p.reference, split_part(l.value, ' #', 1))
      """;

  /** The time of a line in microseconds. The baseline is NaN if there is none. */
  private record Result(int lines, double plain, double amounts, double baseline, double join) {}

  private SettlementCost() {}

  /** Runs one round, replaces the scenario's section of the page, and returns the missed bounds. */
  static List<String> run(double scale, Path page) throws Exception {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    var table =
        new StringBuilder(
            "| Lines | With amounts (µs/line) | Without | Baseline, without | `COPY` and one join |\n"
                + "| ---: | ---: | ---: | ---: | ---: |");
    List<Result> results = new ArrayList<>();
    try (var server = PeerThroughput.startServer()) {
      for (int size : SIZES) {
        try (var database = new Database(server.jdbcUrl("postgres", "postgres"))) {
          database.create();
          Result result = measure(database, Math.max(2, (int) Math.round(size * scale)));
          results.add(result);
          table.append(
              Report.format(
                  "\n| %,d | %,.0f | %,.0f | %s | %,.1f |",
                  result.lines,
                  result.amounts,
                  result.plain,
                  Double.isNaN(result.baseline) ? "" : Report.format("%,.0f", result.baseline),
                  result.join));
        }
      }
      String markdown =
          table + ScenarioRun.footer(KEY, 1, scale, load, ScenarioRun.version(server));
      System.out.println(markdown);
      ScenarioRun.write(page, SECTION, markdown);
    }
    return results.stream()
        .filter(each ->
            each.amounts > MAX_RATIO * (Double.isNaN(each.baseline) ? each.plain : each.baseline)
                || each.amounts > MAX_RATIO * results.get(0).amounts)
        .filter(each -> scale >= 1)
        .map(each -> KEY + " costs too much for each line: " + each)
        .toList();
  }

  private static Result measure(Database database, int lines) throws Exception {
    try (var pool = Database.pool(database.url(), 4)) {
      WorkQueue queue = WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES));
      queue.enqueueAndCommit(PAYOUT.request("original", "1999"));
      Worker.builder(queue)
          .register(
              WorkDefinition.of(PAYOUT)
                  .alwaysAuthorized()
                  .send(job -> Outcome.applied("ok", "tr_1")))
          .runOnce(1, Duration.ofMinutes(1));
    }
    Path plain = Files.createTempFile("settlement", ".csv");
    Path amounts = Files.createTempFile("settlement", ".csv");
    try (Connection connection = database.connectAsSuperuser()) {
      DSLContext db = DSL.using(connection, SQLDialect.POSTGRES);
      CopyManager copy = connection.unwrap(PGConnection.class).getCopyAPI();
      db.execute(COPY_JOB.formatted(lines));
      try (var plainOut = Files.newOutputStream(plain);
          var amountsOut = Files.newOutputStream(amounts)) {
        copy.copyOut(EXPORT.formatted(""), plainOut);
        copy.copyOut(EXPORT.formatted(", 19.99 AS amount, 'EUR' AS currency"), amountsOut);
      }
      String baseline = System.getenv(BASELINE_VARIABLE);
      return new Result(
          lines,
          check(database, db, library(plain, 0)) / lines,
          check(database, db, library(amounts, lines)) / lines,
          baseline == null
              ? Double.NaN
              : check(database, db, cli(baseline, database, plain)) / lines,
          join(db, copy, amounts) / lines);
    } finally {
      Files.delete(plain);
      Files.delete(amounts);
    }
  }

  private static List<String> library(Path file, int amounts) {
    return List.of(
        "-cp",
        System.getProperty("java.class.path"),
        SettlementCost.class.getName(),
        file.toString(),
        Integer.toString(amounts));
  }

  private static List<String> cli(String jar, Database database, Path file) {
    List<String> arguments = new ArrayList<>(List.of("-jar", jar, "settlement", "apply"));
    arguments.addAll(
        List.of(file.toString(), "--url", database.url(), "--contract", PAYOUT.name()));
    arguments.addAll(List.of("--from", "1d", "--to", END.toString(), "--reason", KEY, "--yes"));
    return arguments;
  }

  /**
   * Returns the microseconds of a first check, in which every job gets the note that it is listed.
   */
  private static double check(Database database, DSLContext db, List<String> arguments)
      throws Exception {
    db.execute(
        "SET session_replication_role = replica; TRUNCATE durable.outcome, durable.conflict, durable.work_event");
    db.execute("VACUUM (FULL, ANALYZE) durable.work");
    db.execute("VACUUM ANALYZE");
    db.execute("CHECKPOINT");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+ExitOnOutOfMemoryError",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"));
    command.addAll(arguments);
    var process = new ProcessBuilder(command).inheritIO();
    process.environment().put(Benchmarks.URL_VARIABLE, database.url());
    long start = System.nanoTime();
    int exitCode = process.start().waitFor();
    if (exitCode != 0) {
      throw new IllegalStateException("The check exited with code " + exitCode);
    }
    return (System.nanoTime() - start) / 1e3;
  }

  private static double join(DSLContext db, CopyManager copy, Path file) throws Exception {
    long start = System.nanoTime();
    db.execute(
        "CREATE TEMP TABLE report (reference text, provider_key uuid, status text, amount numeric, currency text)");
    try (var in = Files.newInputStream(file)) {
      copy.copyIn("COPY report FROM STDIN (FORMAT csv, HEADER)", in);
    }
    db.execute("ANALYZE report");
    if (db.fetchSingle(JOIN).get(0, long.class) != 0) {
      throw new IllegalStateException("The join has found a discrepancy");
    }
    return (System.nanoTime() - start) / 1e3;
  }

  /** Checks the file in the first argument. The second is the number of amounts that it has. */
  public static void main(String[] arguments) throws Exception {
    long amounts = Long.parseLong(arguments[1]);
    SettlementFormat format =
        amounts == 0 ? SettlementFormat.csv() : SettlementFormat.csv().decimalMark('.');
    try (var pool =
            Database.pool(Objects.requireNonNull(System.getenv(Benchmarks.URL_VARIABLE)), 2);
        var bytes = Files.newInputStream(Path.of(arguments[0]))) {
      SettlementResult result =
          WorkOperator.of(pool)
              .settlements()
              .applyReport(
                  Settlement.of(PAYOUT.name(), Instant.EPOCH, END),
                  format.read(bytes).lines(),
                  AuditInfo.reason(KEY));
      if (!result.agrees() || result.compared() != amounts) {
        throw new IllegalStateException("Unexpected result: " + result);
      }
    }
  }
}
