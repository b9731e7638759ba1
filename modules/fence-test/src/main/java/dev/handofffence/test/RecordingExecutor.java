package dev.handofffence.test;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Provider;
import dev.handofffence.Work;
import dev.handofffence.WorkBatchCompletionHandler;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jooq.DSLContext;

/** Wraps the executor under test to record its attempts and inject faults into them. */
class RecordingExecutor<P, R> implements WorkExecutor<P, R>, WorkCompletionHandler<P, R> {

  private final WorkExecutor<P, R> delegate;
  final Supplier<ScenarioRun> currentRun;

  private RecordingExecutor(WorkExecutor<P, R> delegate, Supplier<ScenarioRun> currentRun) {
    this.delegate = delegate;
    this.currentRun = currentRun;
  }

  static <P, R> WorkExecutor<P, R> of(
      WorkExecutor<P, R> delegate, Supplier<ScenarioRun> currentRun) {
    return WorkReconciler.of(delegate).isPresent()
        ? new Reconciling<>(delegate, currentRun)
        : new RecordingExecutor<>(delegate, currentRun);
  }

  /**
   * Returns the contract with its provider replaced by one that has no rate or concurrency limits.
   * Some injected faults start a second attempt while the first is still running, and limits would
   * delay the second one. The replacement has a different name, because other contracts may still
   * declare limits under the original name.
   */
  @Override
  public WorkContract<P, R> contract() {
    WorkContract<P, R> declared = delegate.contract();
    return declared
        .provider()
        .map(
            each ->
                declared
                    .provider(Provider.named("failure-modes"))
                    .destination(declared.destination()))
        .orElse(declared);
  }

  @Override
  public Optional<String> account(String scope) {
    return delegate.account(scope);
  }

  @Override
  public WorkExit<R> execute(WorkContext<P, R> work) throws Exception {
    ScenarioRun run = currentRun.get();
    RecordedAttempt attempt = run.begin(work);
    try {
      attempt.reach(FaultPoint.STARTED);
      WorkExit<R> exit = delegate.execute(new RecordingContext<>(work, attempt));
      attempt.returned(exit);
      attempt.reach(FaultPoint.RETURNED);
      return exit;
    } catch (Throwable e) {
      attempt.threw(e);
      attempt.note("threw " + e.getClass().getSimpleName());
      throw e;
    } finally {
      run.end(attempt);
    }
  }

  @Override
  public void onCompletion(DSLContext tx, Work<P, R> work) throws Exception {
    WorkCompletionHandler<P, R> single = WorkCompletionHandler.of(delegate).orElse(null);
    WorkBatchCompletionHandler<P, R> batch = WorkBatchCompletionHandler.of(delegate).orElse(null);
    try {
      if (single != null) {
        single.onCompletion(tx, work);
      } else if (batch != null) {
        batch.onCompletionBatch(tx, List.of(work));
      }
    } catch (Throwable e) {
      currentRun.get().completionThrew(e);
      throw e;
    }
  }

  /**
   * The wrapper for an executor that is also a reconciler. It is a separate class because the
   * worker finds reconcilers with {@code instanceof}.
   */
  private static final class Reconciling<P, R> extends RecordingExecutor<P, R>
      implements WorkReconciler<P, R> {

    private final WorkReconciler<P, R> reconciler;

    Reconciling(WorkExecutor<P, R> delegate, Supplier<ScenarioRun> currentRun) {
      super(delegate, currentRun);
      this.reconciler = WorkReconciler.of(delegate).orElseThrow();
    }

    @Override
    public Evidence<R> reconcile(Work<P, R> work, CancellationToken cancellation) throws Exception {
      // The reconciler's delay outlasts a request in flight. No scenario advances the clock that
      // far during an attempt, so only a pause of the test's own machine can get here that early.
      return currentRun.get().isRunning(work.workId())
          ? Evidence.unknown()
          : reconciler.reconcile(work, cancellation);
    }
  }
}
