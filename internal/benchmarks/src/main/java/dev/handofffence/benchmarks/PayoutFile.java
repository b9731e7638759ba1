package dev.handofffence.benchmarks;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkListener;
import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Compares the database's CPU time for payouts that share one file with that of one call each, in a
 * JVM with a small heap. Both end when the bank's acknowledgments are recorded.
 */
final class PayoutFile {

  static final String KEY = "payout-file";

  private static final Section SECTION = new Section(KEY);
  private static final List<Integer> SIZES = List.of(1_500, 15_000);
  private static final double MAX_RATIO = 0.6;
  private static final double MAX_RATIO_OF_SETS = 0.5;
  private static final double MAX_OTHER_WAIT_SECONDS = 2;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final WorkContract<Integer, Void> PAYOUT =
      WorkContract.of("payout", Integer.class, Void.class, ProviderSafety.MANUAL_RESOLUTION)
          .sendTimeLimit(TIMEOUT.multipliedBy(2));
  private static final WorkContract<Integer, Void> MAIL =
      WorkContract.of("mail", Integer.class, Void.class, ProviderSafety.MANUAL_RESOLUTION);

  private enum Mode {
    SINGLE,
    FILE,
    FILE_OF_SETS,
    FILE_BESIDE_MAILS
  }

  /** The CPU time is in milliseconds per payout, and the other times are in seconds. */
  private record Run(double cpu, double seconds, double untilUpload, double longestMail) {}

  private record Pair(Run single, Run file) {
    double ratio() {
      return file.cpu / single.cpu;
    }
  }

  private final Database database;
  private final DataSource pool;
  private final Monitor monitor;
  private volatile long uploadedAt;

  private PayoutFile(Database database, DataSource pool, Monitor monitor) {
    this.database = database;
    this.pool = pool;
    this.monitor = monitor;
  }

  /** Runs {@link #main} in a new JVM, and returns the missed bounds. */
  static List<String> run(int rounds, double scale, Path page) throws Exception {
    int exitCode =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+ExitOnOutOfMemoryError",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                System.getProperty("java.class.path"),
                PayoutFile.class.getName(),
                Integer.toString(rounds),
                Double.toString(scale),
                page.toString())
            .inheritIO()
            .start()
            .waitFor();
    return exitCode == 0 ? List.of() : List.of(KEY + " failed or missed a bound; see its output");
  }

  /** Replaces the scenario's section of a page. The arguments are those of {@link #run}. */
  public static void main(String[] arguments) throws Exception {
    int rounds = Integer.parseInt(arguments[0]);
    double scale = Double.parseDouble(arguments[1]);
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    var table =
        new StringBuilder(
            "| Payouts | Database CPU, one call each (ms) | In one file | Ratio | Time for the file (s) | Until the upload (s) | With a batch authorization (s) | Longest wait of another job (s) |\n"
                + "| ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
    boolean meetsBounds = true;
    try (var server = PeerThroughput.startServer();
        var database = new Database(server.jdbcUrl("postgres", "postgres"))) {
      database.create();
      try (var pool = Database.pool(database.url(), 20);
          var monitor = new Monitor(database)) {
        var scenario = new PayoutFile(database, pool, monitor);
        scenario.compare(scaled(SIZES.get(0), scale), 1); // the warm-up
        scenario.measure(Mode.FILE_OF_SETS, scaled(SIZES.get(0), scale));
        for (int size : SIZES) {
          int payouts = scaled(size, scale);
          Pair pair = scenario.compare(payouts, size == SIZES.get(0) ? rounds : 1);
          double wait = scenario.measure(Mode.FILE_BESIDE_MAILS, payouts).longestMail;
          double inSets = scenario.measure(Mode.FILE_OF_SETS, payouts).untilUpload;
          table.append(
              Report.format(
                  "\n| %,d | %.2f | %.2f | %.2f | %.1f | %.1f | %.1f | %.2f |",
                  payouts,
                  pair.single.cpu,
                  pair.file.cpu,
                  pair.ratio(),
                  pair.file.seconds,
                  pair.file.untilUpload,
                  inSets,
                  wait));
          meetsBounds &= pair.ratio() <= MAX_RATIO && wait <= MAX_OTHER_WAIT_SECONDS;
          meetsBounds &=
              size < SIZES.getLast() || inSets <= MAX_RATIO_OF_SETS * pair.file.untilUpload;
        }
      }
      String markdown =
          table + ScenarioRun.footer(KEY, rounds, scale, load, ScenarioRun.version(server));
      System.out.println(markdown);
      ScenarioRun.write(Path.of(arguments[2]), SECTION, markdown);
    }
    System.exit(meetsBounds || scale < 1 ? 0 : 1);
  }

  private static int scaled(int size, double scale) {
    return Math.max(2, Math.min(SIZES.get(1), (int) Math.round(size * scale)));
  }

  /** Returns the round with the median ratio. */
  private Pair compare(int payouts, int rounds) throws Exception {
    List<Pair> pairs = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      pairs.add(new Pair(measure(Mode.SINGLE, payouts), measure(Mode.FILE, payouts)));
    }
    pairs.sort(Comparator.comparingDouble(Pair::ratio));
    return pairs.get(rounds / 2);
  }

  private Run measure(Mode mode, int payouts) throws Exception {
    CountDownLatch recorded = new CountDownLatch(payouts);
    WorkQueue queue = prepare(payouts, recorded);
    Queue<List<UUID>> files = new ConcurrentLinkedQueue<>();
    Semaphore mails = new Semaphore(0);
    WorkDefinition<Integer, Void> mail =
        WorkDefinition.of(MAIL)
            .alwaysAuthorized()
            .send(job -> {
              mails.release();
              return Outcome.applied(null);
            });
    double cpuBefore = monitor.serverCpuMillis();
    long start = System.nanoTime();
    long longestMail = 0;
    Worker worker = Worker.builder(queue).register(payout(mode, payouts, files), mail).start();
    try (worker) {
      for (int n = 0; !recorded.await(50, TimeUnit.MILLISECONDS); n++) {
        long now = System.nanoTime();
        if (now - start > TIMEOUT.toNanos()) {
          throw new IllegalStateException("The payouts were not recorded within " + TIMEOUT);
        } else if (mode == Mode.FILE_BESIDE_MAILS) {
          queue.enqueueAndCommit(MAIL.request("mail-" + n, n));
          var _ = mails.tryAcquire(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
          longestMail = Math.max(longestMail, System.nanoTime() - now);
        }
      }
      double cpu = (monitor.serverCpuMillis() - cpuBefore) / payouts;
      double seconds = (System.nanoTime() - start) / 1e9;
      Files.writeString(
          Benchmarks.OUTPUT.resolve(KEY + "-" + mode + ".csv"), monitor.profile(payouts));
      verify(files, mode == Mode.SINGLE ? payouts : 1, payouts);
      return new Run(cpu, seconds, (uploadedAt - start) / 1e9, longestMail / 1e9);
    }
  }

  /** Enqueues the payouts, and returns a queue that counts their recorded outcomes. */
  private WorkQueue prepare(int payouts, CountDownLatch recorded) {
    database.reset();
    WorkListener listener =
        new WorkListener() {
          @Override
          public void onOutcomeRecorded(Event event) {
            if (event.contract().equals(PAYOUT.name())) {
              recorded.countDown();
            }
          }
        };
    DSLContext db = DSL.using(pool, SQLDialect.POSTGRES);
    WorkQueue queue = WorkQueue.builder(db).listener(listener).build();
    for (int first = 0; first < payouts; first += 1_000) {
      queue.enqueueAllAndCommit(
          IntStream.range(first, Math.min(payouts, first + 1_000))
              .mapToObj(n -> PAYOUT.request("payout-" + n, n % Shop.CUSTOMERS))
              .toList());
    }
    monitor.checkpoint();
    monitor.resetStatements();
    return queue;
  }

  private WorkDefinition<Integer, Void> payout(Mode mode, int payouts, Queue<List<UUID>> files) {
    var authorized =
        mode == Mode.FILE_OF_SETS
            ? WorkDefinition.of(PAYOUT).authorizeBatchWith(200, Work::payload, PayoutFile::accounts)
            : WorkDefinition.of(PAYOUT).authorizeWith(PayoutFile::account);
    return mode == Mode.SINGLE
        ? authorized.send((job, account) -> upload(Set.of(job), files))
        : authorized.sendBatch(
            payouts,
            Duration.ZERO,
            accounts -> {
              Outcome<Void> acknowledgment = upload(accounts.keySet(), files);
              return job -> acknowledgment;
            });
  }

  private static Optional<Integer> account(DSLContext tx, Work<Integer, Void> job) {
    return tx.fetchOptional(
            "SELECT id FROM customer WHERE id = ? AND active FOR NO KEY UPDATE", job.payload())
        .map(row -> row.get(0, Integer.class));
  }

  private static Map<Work<Integer, Void>, Integer> accounts(
      DSLContext tx, List<Work<Integer, Void>> jobs) {
    Integer[] ids = jobs.stream().map(Work::payload).toArray(Integer[]::new);
    Set<Integer> active =
        tx.resultQuery(
                "SELECT id FROM customer WHERE id = ANY (?) AND active ORDER BY id FOR NO KEY UPDATE",
                DSL.val(ids))
            .fetchSet(0, Integer.class);
    return jobs.stream()
        .filter(job -> active.contains(job.payload()))
        .collect(Collectors.toMap(job -> job, Work::payload));
  }

  /** The bank acknowledges at once. */
  private Outcome<Void> upload(Collection<? extends Work<?, ?>> jobs, Queue<List<UUID>> files) {
    uploadedAt = System.nanoTime();
    files.add(jobs.stream().map(Work::providerKey).toList());
    return Outcome.accepted(Duration.ofDays(4));
  }

  private static void verify(Queue<List<UUID>> files, int calls, int payouts) {
    List<UUID> transfers = files.stream().flatMap(List::stream).toList();
    if (files.size() != calls
        || transfers.size() != payouts
        || Set.copyOf(transfers).size() != payouts) {
      throw new IllegalStateException(
          "The bank got %d transfers in %d files".formatted(transfers.size(), files.size()));
    }
  }
}
