package dev.handofffence.test;

import dev.handofffence.WorkContract;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * The test kit's direct access to a test's store, as the owner of its tables. It simulates the
 * store's clock, finds out what is due, and lists and deletes jobs.
 *
 * <p>The database clock cannot be set, so this class advances time by moving stored timestamps into
 * the past. It also starts the threads of the kit's workers. A {@link FakeProvider} that is called
 * on one of them finds the store's clock that way, and its own time then advances with it.
 */
final class StoreTime {

  private static final ThreadLocal<StoreTime> CURRENT = new ThreadLocal<>();

  private final Set<FakeProvider<?>> providers = ConcurrentHashMap.newKeySet();
  private final DataSource dataSource;
  private final DSLContext owner;

  StoreTime(DataSource owner) {
    this.dataSource = owner;
    this.owner = DSL.using(owner, SQLDialect.POSTGRES);
  }

  DSLContext owner() {
    return owner;
  }

  WorkOperator operator() {
    return WorkOperator.of(dataSource);
  }

  /** Removes the random jitter from retry delays, so that tests are repeatable. */
  void disableJitter() {
    StoreTimeSql.disableJitter(owner);
  }

  /**
   * Runs a worker's task on a new thread. A {@link FakeProvider} that is called on that thread
   * finds this clock with {@link #ofCurrentThread}.
   */
  void execute(Runnable task) {
    Thread thread =
        new Thread(
            () -> {
              CURRENT.set(this);
              task.run();
            },
            "fence-test-executor");
    thread.setDaemon(true);
    thread.start();
  }

  static Optional<StoreTime> ofCurrentThread() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** Attaches a provider, so that {@link #advance} also advances that provider's clock. */
  void attach(FakeProvider<?> provider) {
    providers.add(provider);
  }

  /**
   * Advances the time of the store and the attached providers. The timestamps of attempts and
   * history entries stay unchanged.
   */
  void advance(Duration time) {
    owner.transaction(tx -> StoreTimeSql.advance(tx.dsl(), time));
    providers.forEach(provider -> provider.advance(time));
  }

  /**
   * Returns the time until the next event that a worker waits for, such as a due time or a lease
   * expiration.
   */
  Optional<Duration> nextEvent() {
    return owner.transactionResult(tx -> StoreTimeSql.nextEvent(tx.dsl()));
  }

  /**
   * Returns a summary of everything that is due. Callers compare two summaries to detect whether a
   * worker has made progress.
   */
  Due due() {
    return owner.transactionResult(tx -> StoreTimeSql.due(tx.dsl()));
  }

  /**
   * Summarizes due jobs and completion events.
   *
   * @param count the number of due rows
   * @param changes the sum of their version counters, such as a job's revision
   * @param jobs the number of all jobs, which shows that a new due job has replaced a finished one
   */
  record Due(long count, long changes, long jobs) {}

  /** Identifies a job within a contract. */
  record JobKey(String scope, String key) {}

  /** Returns a contract's jobs in enqueue order. */
  List<JobKey> enqueued(WorkContract<?, ?> contract) {
    return owner.transactionResult(tx -> enqueued(tx, contract));
  }

  /**
   * Returns a contract's jobs in all scopes, including jobs that the given transaction has not
   * committed yet. Row-level security may hide scopes from that transaction, so this method makes
   * all scopes visible during the query. If the transaction's role may not list the scopes, the
   * owner lists them on a connection of its own.
   */
  List<JobKey> enqueued(Configuration transaction, WorkContract<?, ?> contract) {
    DSLContext tx = transaction.dsl();
    String previousScopes = StoreTimeSql.scopes(tx);
    StoreTimeSql.setScopes(
        tx,
        StoreTimeSql.seesAllScopes(tx)
            ? StoreTimeSql.allScopes(tx)
            : owner.transactionResult(ownerTx -> StoreTimeSql.allScopes(ownerTx.dsl())));
    try {
      return StoreTimeSql.enqueued(tx, contract.name());
    } finally {
      StoreTimeSql.setScopes(tx, previousScopes);
    }
  }

  /**
   * Returns the jobs whose result the library could not store as it was returned, for example
   * because it was too large or read back differently.
   */
  List<WorkView> jobsWithResultErrors() {
    return owner.transactionResult(tx -> StoreTimeSql.jobsWithResultErrors(tx.dsl())).stream()
        .flatMap(id -> operator().list(WorkFilter.byId(id), 1).stream())
        .toList();
  }

  /**
   * Deletes all jobs, and also the schedules, pauses, provider states and statistics. Scopes and
   * contracts remain.
   */
  void clear() {
    requireTestStore();
    owner.transaction(tx -> StoreTimeSql.clear(tx.dsl()));
  }

  /**
   * Throws unless the store belongs to tests. A real store need not have a live worker, for example
   * at night or with {@code runOnce}, but it has a past. The kit marks each store that it first
   * meets without one, so that a test database may keep the jobs of earlier runs.
   */
  void requireTestStore() {
    requireNoOtherWorker();
    if (!owner.transactionResult(tx -> StoreTimeSql.markUnlessUsed(tx.dsl()))) {
      throw new IllegalStateException(
          "The test kit does not change this store, which may be a real one: it has jobs or"
              + " schedules that are over an hour old, and no test has used it before. Give the test"
              + " a database of its own. If the kit may delete everything in this store, run: "
              + StoreTimeSql.MARK);
    }
  }

  /** Throws if a worker has a live heartbeat. The test kit's own workers send none. */
  private void requireNoOtherWorker() {
    List<String> workers = owner.transactionResult(tx -> StoreTimeSql.liveWorkers(tx.dsl()));
    if (!workers.isEmpty()) {
      throw new IllegalStateException(
          "The test kit does not change a store that is in use, and these workers have a live heartbeat: "
              + String.join(", ", workers)
              + ". Give the test a database of its own. If your tests started the worker, close it;"
              + " with Spring Boot, set fence.worker.enabled=false in all tests that share the database."
              + " By default, a killed worker counts as live for one more minute.");
    }
  }
}
