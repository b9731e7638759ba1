package dev.handofffence.internal.soak;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.ProviderSafety;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.ProviderClient;
import dev.handofffence.internal.jdbc.DefaultTransactionRunner;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/** The main class of a worker process in the soak test. It runs until it is killed. */
final class SoakWorker {

  private static final int CONCURRENCY = 8;

  private static final Set<ProviderSafety> WITH_LISTS =
      Set.of(ProviderSafety.IDEMPOTENT, ProviderSafety.MANUAL_RESOLUTION);

  /** The session timeouts that protocol section 8 requires. */
  private static final String TIMEOUTS =
      "-c lock_timeout=1s -c statement_timeout=3s -c idle_in_transaction_session_timeout=2s";

  private final String url;
  private final StoreIdentity store;
  private final ProviderClient provider;
  private final long seed;
  private final int deployment;
  private final boolean isPreviousRelease;

  /** Only such a worker claims long lists from one scope, so the others rarely share a handoff. */
  private final boolean runsOnlyLists;

  private final WorkerFaults faults;

  private SoakWorker(String[] arguments) {
    this.url = arguments[0];
    this.store = new StoreIdentity(UUID.fromString(arguments[1]), UUID.fromString(arguments[2]));
    this.provider = new ProviderClient(Integer.parseInt(arguments[3]));
    this.seed = Long.parseLong(arguments[5]);
    this.deployment = Integer.parseInt(arguments[6]);
    this.isPreviousRelease = Boolean.parseBoolean(arguments[7]);
    this.runsOnlyLists = Boolean.parseBoolean(arguments[8]);
    this.faults = new WorkerFaults(seed);
  }

  /**
   * Arguments: URL, store id, epoch, port of the provider, worker id, random seed, deployment (the
   * version number of the simulated application), whether the library on the class path is that of
   * the previous release, and whether the worker runs only contracts with a batch authorization.
   */
  public static void main(String[] arguments) throws InterruptedException {
    CountDownLatch stopRequested = new CountDownLatch(1);
    ChildJvm.exitWithParent(stopRequested::countDown);
    try (var worker =
        new SoakWorker(arguments)
            .worker()
            .name(arguments[4])
            .pollInterval(Duration.ofMillis(10), Duration.ofMillis(200))
            .start()) {
      ChildJvm.print("started " + worker.health());
      stopRequested.await();
    }
    System.exit(0);
  }

  private Worker.Builder worker() {
    PGSimpleDataSource source = connections(DurableDatabase.RUNTIME);
    source.setOptions(source.getOptions() + " " + TIMEOUTS);
    DataSource application = pool(source, CONCURRENCY);
    exhaustPeriodically(application);
    WorkQueue queue =
        WorkQueue.builder(
                faults.withFaults(connections(DurableDatabase.RUNTIME)), transactions(application))
            .storeId(store.storeId())
            .epoch(store.epoch())
            .build();
    Function<String, ErraticBatch> batch =
        name ->
            new ErraticBatch(
                new ErraticExecutor(
                    SoakContracts.batchContract(name, deployment),
                    application,
                    provider,
                    faults,
                    seed),
                /* sharesHandoffs= */ runsOnlyLists || (!isPreviousRelease && seed % 3 != 0));
    List<String> files =
        isPreviousRelease
            ? List.of(SoakContracts.FILE)
            : List.of(SoakContracts.FILE, SoakContracts.COPY_FIRST);
    return Worker.builder(queue)
        .dispatcher(faults.withFaults(connections(DurableDatabase.DISPATCHER)))
        .threadPool(faults.withFaults(Executors.newCachedThreadPool()))
        .concurrency(CONCURRENCY)
        .register(batch.apply(SoakContracts.BATCH).definition())
        .register(
            files.stream()
                .map(batch)
                .map(each -> new ErraticFile(each).definition(isPreviousRelease))
                .toArray(WorkDefinition<?, ?>[]::new))
        .register(
            Arrays.stream(ProviderSafety.values())
                .filter(safety -> !runsOnlyLists || WITH_LISTS.contains(safety))
                .map(safety -> SoakContracts.testContract(safety, deployment))
                .map(contract -> new ErraticExecutor(contract, application, provider, faults, seed))
                .map(this::definitionOf)
                .toArray(WorkDefinition<?, ?>[]::new));
  }

  /** Some workers authorize lists for two of the contracts that send each job alone. */
  private WorkDefinition<String, String> definitionOf(ErraticExecutor executor) {
    boolean sharesHandoffs =
        (runsOnlyLists || (!isPreviousRelease && seed % 3 != 1))
            && WITH_LISTS.contains(executor.contract().providerSafety());
    return sharesHandoffs
        ? new ErraticBatch(executor, true).withSingleCalls()
        : executor.definition();
  }

  /**
   * Returns the library's default transaction runner if the random seed is even. Otherwise, returns
   * a runner that uses jOOQ's transactions.
   */
  private TransactionRunner transactions(DataSource application) {
    return seed % 2 == 0
        ? new DefaultTransactionRunner(DSL.using(application, SQLDialect.POSTGRES))
        : DSL.using(application, SQLDialect.POSTGRES)::transactionResult;
  }

  /** Periodically exhausts the connection pool. */
  private void exhaustPeriodically(DataSource pool) {
    SplittableRandom random = new SplittableRandom(~seed);
    Thread poolExhauster =
        new Thread(
            () -> {
              while (true) {
                Retries.pause(2_000 + random.nextInt(6_000));
                hold(pool, CONCURRENCY, random.nextInt(1_500));
              }
            },
            "pool-exhauster");
    poolExhauster.setDaemon(true);
    poolExhauster.start();
  }

  /**
   * Borrows up to the given number of connections, one per recursive call, and holds them for
   * {@code millis}.
   */
  private static void hold(DataSource pool, int connections, int millis) {
    if (connections == 0) {
      Retries.pause(millis);
      return;
    }
    try (Connection held = pool.getConnection()) {
      hold(pool, connections - 1, held.isClosed() ? 0 : millis);
    } catch (SQLException e) {
      Retries.pause(millis); // no further connection is available
    }
  }

  /** Creates a pool that tolerates server outages. */
  static HikariDataSource pool(DataSource source, int connections) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(source);
    config.setMaximumPoolSize(connections);
    config.setConnectionTimeout(2_000);
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }

  private PGSimpleDataSource connections(String role) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    source.setUser(role);
    source.setPassword(DurableDatabase.PASSWORD);
    source.setOptions("-c " + PreviousReleaseLog.SETTING + "=" + isPreviousRelease);
    source.setConnectTimeout(2);
    source.setSocketTimeout(10);
    return source;
  }
}
