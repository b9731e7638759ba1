package dev.handofffence.internal.soak;

import static dev.handofffence.internal.Internals.identityOf;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Ledger;
import dev.handofffence.fixture.Provider;
import dev.handofffence.internal.operations.command.ScopeDisabler;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.history.Observations;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * State shared by the soak test's threads: store, epoch, scopes and observations. Observations are
 * what the test sees outside the database, such as the provider's effects.
 */
final class SoakContext implements AutoCloseable {

  private static final int SCOPES = 6;

  final DurableDatabase database;
  final Observations observations = new Observations();
  final Provider provider;
  final SoakBank bank;
  final List<String> scopes = new CopyOnWriteArrayList<>();
  final List<EnqueuedJob> enqueuedJobs = new CopyOnWriteArrayList<>();
  private final HikariDataSource operatorPool;
  private final HikariDataSource runtimePool;
  private volatile StoreIdentity store;
  private final AtomicInteger deployment = new AtomicInteger();
  private int scopeCount;

  /** An enqueued job and its scope. */
  record EnqueuedJob(String scope, UUID work) {}

  SoakContext(DurableDatabase database, long seed) {
    this.database = database;
    this.provider = Provider.start(observations, database);
    this.bank = new SoakBank(provider, seed);
    this.store = identityOf(database);
    this.operatorPool = SoakWorker.pool(database.operator(), 2);
    this.runtimePool = SoakWorker.pool(database.runtime(), 2);
    Ledger.create(database);
    for (int i = 0; i < SCOPES; i++) {
      addScope();
    }
  }

  /** Adds a scope in which {@link Traffic} enqueues jobs. */
  void addScope() {
    scopes.add("tenant-" + ++scopeCount);
  }

  String randomScope(Random random) {
    return scopes.get(random.nextInt(scopes.size()));
  }

  /** Returns the store id and the current epoch. */
  StoreIdentity store() {
    return store;
  }

  void enterEpoch(StoreIdentity next) {
    store = next;
  }

  /** Returns the current version of the simulated application. Each deployment increments it. */
  int deployment() {
    return deployment.get();
  }

  void deploy() {
    deployment.incrementAndGet();
  }

  WorkQueue queue() {
    var active = store;
    return WorkQueue.builder(DSL.using(runtimePool, SQLDialect.POSTGRES))
        .storeId(active.storeId())
        .epoch(active.epoch())
        .build();
  }

  WorkOperator operator() {
    return WorkOperator.of(operatorPool);
  }

  /** Disables a scope unless the lock wait times out. */
  void disable(String scope, Duration timeout) {
    AuditInfo audit = AuditInfo.reason("tenant closed").actor("chaos").commandId("disable-scope");
    new ScopeDisabler(store, operatorPool).disable(scope, audit, timeout);
  }

  /**
   * Requests the cancellation of a job, and returns whether the command changed the job. If the job
   * is now canceled, records the cancellation for the history checker.
   */
  boolean cancel(WorkFilter work, AuditInfo audit) {
    boolean isCanceled = operator().cancel(work, audit).changed() > 0;
    operator()
        .list(work.state(WorkState.CANCELED), 1)
        .forEach(w -> observations.canceled(w.workId()));
    return isCanceled;
  }

  WorkStore workStore() {
    return WorkStore.of(database.owner());
  }

  @Override
  public void close() {
    provider.close();
    operatorPool.close();
    runtimePool.close();
  }
}
