package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkState;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.ReconciliationWriter;
import dev.handofffence.internal.store.StoredWork;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.operator.ErrorSource;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a reconciler outside any transaction, and records its evidence if the job's revision is
 * unchanged. After a failure the job stays suspended and is reconciled again later.
 */
final class ReconcilerCall {

  private static final Logger LOG = LoggerFactory.getLogger(ReconcilerCall.class);

  private final WorkerContext context;
  private final CallReporter reporter;

  private final ReconciliationWriter writer;
  private final AmbiguousWork work;
  private final Registration<?, ?> contract;
  private final RunStats stats;

  ReconcilerCall(
      WorkerContext context,
      ReconciliationWriter writer,
      AmbiguousWork work,
      Registration<?, ?> contract,
      RunStats stats) {
    this.context = context;
    this.reporter =
        new CallReporter(
            context,
            new CallReporter.Call(
                ErrorSource.RECONCILER,
                work.contractName(),
                work.scope(),
                work.workId(),
                work.reconcileCount(),
                work.headers()));
    this.writer = writer;
    this.work = work;
    this.contract = contract;
    this.stats = stats;
  }

  void run(CancellationToken cancellation) {
    stats.recordReconcilerCall();
    reporter.withMdc(() -> reconcile(cancellation));
  }

  private void reconcile(CancellationToken cancellation) {
    try {
      callAndRecord(contract, cancellation);
    } catch (InterruptedException e) {
      reporter.failed(e);
      Thread.currentThread().interrupt();
    } catch (Throwable e) { // including Errors such as NoClassDefFoundError
      reporter.failed(e);
    }
  }

  private <P, R> void callAndRecord(Registration<P, R> registration, CancellationToken cancellation)
      throws Exception {
    Evidence<R> evidence = callReconciler(registration, cancellation);
    if (evidence == null || evidence.isUnknown()) {

      return;
    }
    Set<Problem> refused =
        writer.record(work, registration.definition(), evidence).refused().keySet();
    if (refused.isEmpty()) {
      stats.recordReconciled();
    } else {
      logRefusal(refused.iterator().next().code());
    }
  }

  private <P, R> @Nullable Evidence<R> callReconciler(
      Registration<P, R> registration, CancellationToken cancellation) throws Exception {
    WorkReconciler<P, R> reconciler = registration.reconciler();
    if (reconciler == null) {
      return null;
    }
    WorkContract<P, R> definition = registration.definition();
    StoredWork<P, R> job = work(definition);
    try (CancellationSource timeout = CancellationSource.linkedTo(cancellation)) {
      CancellationToken token = timeout.cancelAfter(definition.leaseDuration()).token();
      Thread caller = Thread.currentThread();
      CancellationToken.Registration timeoutListener =
          token.onCancel(
              () -> {
                if (!cancellation.isCancelled()) {
                  Throwable error = CallReporter.timeout(caller, definition.leaseDuration());
                  context.signals().execute(() -> reporter.failed(error));
                }
              });
      try (timeoutListener) {
        return reconciler.reconcile(job, token);
      }
    }
  }

  private <P, R> StoredWork<P, R> work(WorkContract<P, R> definition) {
    return new StoredWork<>(
        work.workId(),
        work.providerKey(),
        work.scope(),
        work.key(),
        () ->
            WorkReader.payload(
                definition, work.contractVersion(), work.payloadFormat(), work.payload()),
        WorkState.SUSPENDED,
        Optional::empty,
        Optional.empty(),
        work.attempt(),
        Optional.empty(),
        work.headers(),
        work.reference());
  }

  private void logRefusal(String reason) {
    LOG.warn("Job {} stays suspended because reconciliation failed: {}", work.workId(), reason);
  }
}
