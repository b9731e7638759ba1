package dev.handofffence.internal.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkQueue;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.QueueContext;
import dev.handofffence.internal.queue.StoreQueue;
import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Collects the settings of a worker. */
public final class WorkerBuilder implements Worker.Builder {

  private static final int PLACES_PER_PROCESSOR = 4;
  private static final int MOST_PLACES = 1_000;

  private final QueueContext core;
  private final Map<String, Registration<?, ?>> contracts = new LinkedHashMap<>();
  private HostOptions options = HostOptions.standard();
  private DataSource dispatcher;
  private @Nullable UUID workerId;
  private int concurrency;
  private @Nullable Executor executor;
  private @Nullable SingleRun pass;

  public WorkerBuilder(WorkQueue queue) {
    if (!(queue instanceof StoreQueue ours)) {
      throw invalid("a queue that WorkQueue.of did not make");
    }
    this.core = ours.context();
    this.dispatcher = core.database();
    int wanted = PLACES_PER_PROCESSOR * Runtime.getRuntime().availableProcessors();
    this.concurrency = PoolSize.fitting(core.database(), Math.min(MOST_PLACES, wanted));
  }

  @Override
  public WorkerBuilder register(WorkExecutor<?, ?>... executors) {
    for (WorkExecutor<?, ?> each : executors) {
      add(Registration.of(each));
    }
    return this;
  }

  private void add(Registration<?, ?> contract) {
    if (contract.definition().notifiesOnCompletion() && contract.listener() == null) {
      throw invalid(
          "the executor of "
              + contract.definition()
              + " is no WorkCompletionHandler, but the contract says notifyOnCompletion");
    }
    if (contracts.putIfAbsent(contract.definition().name(), contract) != null) {
      throw invalid("the contract " + contract.definition().name() + " has two executors");
    }
    forgetPass();
  }

  @Override
  public WorkerBuilder concurrency(int attempts) {
    if (attempts < 1 || attempts > MOST_PLACES) {
      throw invalid("concurrency is " + attempts + "; allowed are 1 to " + MOST_PLACES);
    }
    this.concurrency = attempts;
    forgetPass();
    return this;
  }

  @Override
  public WorkerBuilder threadPool(Executor threads) {
    this.executor = Objects.requireNonNull(threads, "threads");
    forgetPass();
    return this;
  }

  @Override
  public WorkerBuilder dispatcher(DataSource login) {
    this.dispatcher = Objects.requireNonNull(login, "login");
    forgetPass();
    return this;
  }

  @Override
  public WorkerBuilder name(String name) {
    return options(options.toBuilder().displayName(name).build());
  }

  @Override
  public WorkerBuilder pollInterval(Duration shortest, Duration longest) {
    return options(options.toBuilder().polling(shortest, longest).build());
  }

  @Override
  public WorkerBuilder useNotifications(boolean value) {
    return options(options.toBuilder().listens(value).build());
  }

  @Override
  public WorkerBuilder drainTimeout(Duration timeout) {
    return options(options.toBuilder().drainTimeout(timeout).build());
  }

  @Override
  public WorkerBuilder stopTimeout(Duration timeout) {
    return options(options.toBuilder().stopTimeout(timeout).build());
  }

  /** Sets everything about the host at once. */
  public WorkerBuilder options(HostOptions all) {
    this.options = all;
    return this;
  }

  /** Sets the id under which workers own leases; by default each start has one of its own. */
  public WorkerBuilder workerId(UUID id) {
    this.workerId = id;
    forgetPass();
    return this;
  }

  @Override
  public DefaultWorker start() {
    return DefaultWorker.start(parts(), options);
  }

  @Override
  public RunResult runOnce(int maxWorks, Duration maxTime) {
    RunLimits limits = new RunLimits(maxWorks, maxTime);
    RunCounts counts = run(limits);
    if (counts.stoppedBy().isEmpty()) {
      return counts.stoppedBy(pass().settleRest(limits));
    }
    return counts;
  }

  /** Takes and runs what is due, and nothing else. */
  public RunCounts run(RunLimits limits) {
    return run(limits, CancellationToken.none());
  }

  /** Does the same until the token fires. */
  public RunCounts run(RunLimits limits, CancellationToken cancellation) {
    return pass().run(limits, cancellation);
  }

  /** Asks the reconcilers about what is due, and nothing else. */
  public ReconciliationResult reconcile(RunLimits limits) {
    return reconcile(limits, CancellationToken.none());
  }

  /** Does the same until the token fires. */
  public ReconciliationResult reconcile(RunLimits limits, CancellationToken cancellation) {
    return pass().reconcile(limits, cancellation);
  }

  /** Each pass goes on with the turns of the one before it. */
  private synchronized SingleRun pass() {
    if (pass == null) {
      pass = new SingleRun(parts());
    }
    return pass;
  }

  /** The next pass has to know what was changed after the last one. */
  private synchronized void forgetPass() {
    pass = null;
  }

  WorkerContext parts() {
    if (contracts.isEmpty()) {
      throw invalid("no executor is registered, so there is no Work to look for");
    }
    return WorkerContext.of(
        new RuntimeOptions(
            core.database(),
            dispatcher,
            core.store(),
            new Registrations(contracts.values()),
            workerId == null ? UUID.randomUUID() : workerId,
            concurrency,
            Optional.ofNullable(executor),
            EnqueueLimits.standard(),
            core.fences(),
            core.transactions(),
            core.listener()));
  }

  private static FenceException invalid(String observed) {
    return new FenceException(Problem.INVALID_REQUEST, observed);
  }
}
