package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.TransferStatus;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.SearchResult;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.WorkStore;
import dev.handofffence.test.DailyBank.Line;
import dev.handofffence.test.DailyBank.Transfer;
import dev.handofffence.testing.PostgresCluster;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/** Pays sellers as docs/guides/paying-by-file.md says, on a server of its own, day by day. */
final class FileShop implements AutoCloseable {

  static final AuditInfo AUDIT = AuditInfo.reason("incident");
  static final Amount TEN = Amount.ofMinorUnits(1000, "EUR");
  static final Duration TIMEOUT = Duration.ofDays(5);

  static final WorkContract<String, Void> PAYOUT =
      WorkContract.of("payout", String.class, Void.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .sendTimeLimit(Duration.ofMinutes(5))
          .amount(_ -> TEN);

  private static final Set<String> FINAL_REASONS = Set.of("AC01", "AC04");

  /** What happens to an upload. */
  enum Upload {
    ACCEPTED,
    REFUSED_CONNECTION,
    THROTTLED,
    REJECTED,
    LOST_RESPONSE
  }

  final DailyBank bank = new DailyBank();
  final Queue<Upload> nextUploads = new ConcurrentLinkedQueue<>();

  /** The jobs that have ever needed attention or had a conflict. */
  final Set<String> neededPerson = new HashSet<>();

  /** The number of nights that have passed. */
  volatile int day;

  /** The last day on which a callback has heard of a decline for a closed account. */
  volatile int lastDeclineOn;

  private final Map<String, Work<String, Void>> completed = new ConcurrentHashMap<>();
  private final Set<String> falseNo = ConcurrentHashMap.newKeySet();
  private final PGSimpleDataSource source = new PGSimpleDataSource();
  private final HikariDataSource pool = new HikariDataSource();
  private final DSLContext db = DSL.using(pool, SQLDialect.POSTGRES);
  private final StoreTime time = new StoreTime(pool);
  private final TestWorker worker;
  private PostgresCluster primary =
      PostgresCluster.startPrimary(Map.of("fsync", "off", "jit", "off", "wal_init_zero", "off"));

  final WorkQueue queue;
  final WorkOperator operator;

  FileShop(LookupDelay delay) {
    primary.run("psql", "-c", "CREATE ROLE shop LOGIN; ALTER DATABASE postgres OWNER TO shop");
    source.setUrl(url());
    pool.setDataSource(source);
    WorkStore.of(pool).deploy();
    queue = WorkQueue.of(db);
    operator = WorkOperator.of(pool);
    worker =
        TestWorker.on(queue, pool)
            .register(
                WorkDefinition.of(PAYOUT)
                    .alwaysAuthorized()
                    .sendBatch(5000, Duration.ZERO, this::upload)
                    .reconcile(delay, (job, _) -> Evidence.allOf(bank.find(job.providerKey())))
                    .onCompletionBatch((_, jobs) -> jobs.forEach(this::record)));
  }

  String url() {
    return primary.jdbcUrl("postgres", "shop");
  }

  static List<Line> lines(String fileId, Set<Work<String, Void>> jobs) {
    return jobs.stream().map(job -> new Line(fileId, job.providerKey(), job.payload())).toList();
  }

  private Function<Work<String, Void>, WorkExit<Void>> upload(
      String fileId, Set<Work<String, Void>> jobs) throws SocketTimeoutException {
    return switch (Objects.requireNonNullElse(nextUploads.poll(), Upload.ACCEPTED)) {
      case REFUSED_CONNECTION -> _ -> WorkExit.retryBeforeEffect("connection_refused");
      case THROTTLED -> _ -> WorkExit.ofHttpError(429, null);
      case REJECTED -> _ -> Outcome.rejected("file_rejected", fileId);
      case ACCEPTED -> {
        bank.receive(lines(fileId, jobs));
        yield _ -> Outcome.accepted(TIMEOUT);
      }
      case LOST_RESPONSE -> {
        bank.receive(lines(fileId, jobs));
        throw new SocketTimeoutException();
      }
    };
  }

  private void record(Work<String, Void> job) {
    completed.put(job.key(), job);
    if (job.effect() == Effect.NO) {
      if (bank.pays(job.providerKey())) {
        falseNo.add(job.key());
      }
      if (bank.plans.apply(job.payload()).equals("declined")) {
        lastDeclineOn = day;
      }
    }
  }

  void enqueue(Collection<String> sellers) {
    sellers.stream()
        .map(seller -> PAYOUT.request(seller, seller))
        .gather(Gatherers.windowFixed(1000))
        .forEach(queue::enqueueAllAndCommit);
  }

  /** Moves the clock in one step. {@link TestWorker#advance} would stop at each job's lookups. */
  void pass(Duration duration) {
    time.advance(duration);
    runDue();
  }

  void runDue() {
    worker.runDue();
    neededPerson.addAll(needingPerson());
  }

  Set<String> needingPerson() {
    Set<String> keys = new HashSet<>();
    jobs(WorkFilter.all().needingAttention()).forEach(job -> keys.add(job.key()));
    operator.conflicts().forEach(conflict -> keys.add(conflict.work().key()));
    return keys;
  }

  private List<WorkView> jobs(WorkFilter filter) {
    SearchResult page = operator.search(filter, 1000, null);
    List<WorkView> jobs = new ArrayList<>(page.jobs());
    while (page.next().isPresent()) {
      page = operator.search(filter, 1000, page.next().orElseThrow());
      jobs.addAll(page.jobs());
    }
    return jobs;
  }

  /** Sends what is due, and repeats a failed upload. */
  void send() {
    runDue();
    for (int i = 0; i < 10 && hasReadyJobs(); i++) {
      pass(Duration.ofMinutes(5));
    }
  }

  private boolean hasReadyJobs() {
    return !operator.list(WorkFilter.byState(WorkState.READY), 1).isEmpty();
  }

  /** Each morning, reports the last week's statuses. Every other day, the lookups come first. */
  void passDays(int days) {
    for (int i = 0; i < days; i++) {
      time.advance(Duration.ofDays(1));
      bank.passNight();
      day = bank.day();
      if (day % 2 == 0) {
        runDue();
      }
      report(bank.listed(7).stream().map(FileShop::status).toArray(TransferStatus[]::new));
    }
  }

  void report(TransferStatus... statuses) {
    assertThat(queue.reportStatuses(PAYOUT, FINAL_REASONS, List.of(statuses))).isEmpty();
    send();
  }

  private static TransferStatus status(Transfer transfer) {
    return TransferStatus.of(transfer.line.key().toString(), transfer.outcome())
        .amount(TEN)
        .inFile(transfer.line.fileId());
  }

  /** Returns the file of a job that needs attention, which its history names. */
  String fileInDoubt() {
    WorkView job = operator.list(WorkFilter.all().needingAttention(), 1).getFirst();
    return operator.tools().details(job).history().stream()
        .filter(entry -> entry.event().equals("in_file"))
        .toList()
        .getLast()
        .code()
        .orElseThrow();
  }

  /** Promotes a standby that lacks what happens during an action. */
  void failOver(Runnable lost) {
    PostgresCluster standby = primary.startStandby(Map.of());
    try (PostgresCluster former = primary) {
      primary = standby;
      standby.stop();
      lost.run();
      former.crash();
    }
    standby.start();
    standby.promote();
    source.setUrl(url());
    pool.getHikariPoolMXBean().softEvictConnections();
    runDue();
  }

  /** Follows "Commits may be lost" in docs/operations/recovery.md, with the bank's whole record. */
  void recover() {
    operator.flow().pause(FlowTarget.all(), AUDIT);
    release();
    operator.flow().resume(FlowTarget.all(), AUDIT);
    send();
    operator.failovers().list().forEach(it -> operator.failovers().acknowledge(it.id(), AUDIT));
  }

  /** Applies the bank's record, and returns the number of jobs that it releases. */
  long release() {
    Instant now = Instant.now();
    Settlement period =
        Settlement.of(PAYOUT.name(), now.minus(Duration.ofDays(60)), now)
            .finalReasons(FINAL_REASONS);
    Stream<SettlementLine> record =
        bank.listed(60).stream()
            .map(it -> SettlementLine.of(it.outcome()).providerKey(it.line.key()).amount(TEN));
    SettlementResult result = operator.settlements().applyReport(period, record, AUDIT);
    return operator.settlements().release(result, AUDIT).changed();
  }

  /** Checks that nobody is paid twice, and that the callbacks have heard the truth about all. */
  void assertThatJobsMatchTheBooks() {
    List<String> paid =
        bank.books().stream().filter(Transfer::pays).map(it -> it.line.seller()).toList();
    assertThat(new HashSet<>(paid)).as("paid sellers").hasSize(paid.size());
    assertThat(falseNo).as("jobs with a false NO").isEmpty();
    assertThat(completed).hasSize(jobs(WorkFilter.all()).size());
    assertThat(completed.values())
        .allMatch(job -> job.effect() == (bank.pays(job.providerKey()) ? Effect.YES : Effect.NO));
    assertThat(needingPerson()).isEmpty();
  }

  @Override
  public void close() {
    pool.close();
    primary.close();
  }
}
