package dev.handofffence.test;

import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkRequest;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Runs an executor once for each thing that can go wrong. */
final class FailureModeVerifier<P, R> implements Faults.Others {

  /** More than any Work needs after one fault. */
  private static final int MOST_STEPS = 20;

  private final WorkQueue queue;
  private final StoreTime store;
  private final DrivenWorker worker;
  private final Supplier<WorkRequest<P, R>> requests;
  private final FakeProvider<?> provider;
  private final WorkContract<P, R> contract;
  private final boolean reconciles;
  private final Faults faults;
  private Run run = new Run(Faults.NONE);

  FailureModeVerifier(
      WorkQueue queue,
      StoreTime store,
      DrivenWorker application,
      Supplier<WorkRequest<P, R>> requests,
      FakeProvider<?> provider) {
    this.queue = queue;
    this.store = store;
    this.requests = requests;
    this.provider = provider;
    this.contract = requests.get().contract();
    WorkExecutor<P, R> executor = application.executor(contract);
    this.reconciles =
        executor instanceof WorkReconciler<?, ?>
            && contract.providerSafety() == ProviderSafety.RECONCILE_BEFORE_RETRY;
    this.worker = application.tolerant().register(WatchedExecutor.of(executor, () -> run));
    this.faults = new Faults(queue, contract, store.owner(), this);
  }

  /** Throws an {@link AssertionError} unless the executor does right whatever happens. */
  void check() {
    Report report = new Report(contract);
    try {
      Outcome clean = outcome(Faults.NONE);
      clean.requireCall();
      report.add(clean);
      report.throwIfAny();
      clean.requireSuccess();
      boolean usesFence = run.attempts().stream().anyMatch(WatchedAttempt::hasUsedFence);
      for (FaultScenario way : faults.all(provider.unclearFailures(), usesFence)) {
        report.add(outcome(way));
      }
    } finally {
      store.clear();
    }
    report.throwIfAny();
  }

  private Outcome outcome(FaultScenario way) {
    store.clear();
    run = new Run(way);
    WorkQueue ofWay = way.endsTenant() ? queue.scope("every-way-out." + UUID.randomUUID()) : queue;
    WorkRequest<P, R> request = request("");
    provider.during(
        run::called,
        () -> {
          ofWay.enqueueAndCommit(request);
          worker.runDue();
          finish(ofWay, request.key());
        });
    return new Outcome(contract, run, ofWay.find(contract, request.key()).orElseThrow());
  }

  /** As the application has made it, without what would end the Work early. */
  private WorkRequest<P, R> request(String suffix) {
    WorkRequest<P, R> given = requests.get();
    WorkRequest<P, R> request =
        contract
            .request(given.key() + suffix, given.payload())
            .retryPolicy(RetryPolicy.maxAttempts(100));
    for (var header : given.headers().entrySet()) {
      request = request.header(header.getKey(), header.getValue());
    }
    return request;
  }

  private void finish(WorkQueue ofWork, String key) {
    for (int step = 0; step < MOST_STEPS && goesOn(ofWork, key); step++) {
      Optional<Duration> next = store.nextEvent();
      if (next.isEmpty()) {
        return;
      }
      store.pass(next.get());
      worker.runDue();
    }
  }

  private boolean goesOn(WorkQueue ofWork, String key) {
    Work<P, R> work = ofWork.find(contract, key).orElseThrow();
    return !work.state().isTerminal() && (reconciles || work.state() != WorkState.SUSPENDED);
  }

  /** A reconciler is not asked here: the attempt that is still running could refute its answer. */
  @Override
  public void finish(WatchedAttempt attempt) {
    worker.runDue();
    WorkQueue ofWork = queue.scope(attempt.work().scope());
    Work<P, R> work = ofWork.find(contract, attempt.work().key()).orElseThrow();
    if (work.state() != WorkState.SUSPENDED) {
      finish(ofWork, work.key());
    }
  }

  @Override
  public void runDue() {
    worker.runDue();
  }

  @Override
  public void runAnother(WatchedAttempt attempt) {
    queue.scope(attempt.work().scope()).enqueueAndCommit(request(".2"));
    worker.runDue();
  }
}
