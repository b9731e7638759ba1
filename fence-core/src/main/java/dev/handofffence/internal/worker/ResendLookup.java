package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.SendCheck;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkState;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.reconcile.ReconciliationWriter;
import dev.handofffence.internal.store.StoredWork;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Looks up a job again right before its resend, because the job may have waited since the lookup
 * that permitted it (protocol section 7). The lookup is part of the attempt. If the permission
 * expired instead, a job behind a backlog or a rate limit might never be able to use it.
 */
final class ResendLookup {

  private ResendLookup() {}

  /** Returns whether the executor may run. If it may not, sets the attempt's outcome. */
  static <P, R> boolean permits(Registration<P, R> registration, RunningWork<P, R> work) {
    Attempt attempt = work.attempt;
    try {
      Evidence<R> evidence = lookUp(registration, work);
      if (evidence.isUnknown()) {
        retry(attempt, "lookup_inconclusive");
      } else if (evidence.operations().isEmpty() || !record(registration, attempt, evidence)) {
        return true;
      } else if (evidence.isApplied()) {
        attempt.setOutcome(Exit.CLAIM_RELEASED, "found_before_resend");
      } else {
        attempt.setOutcome(Exit.NO_EFFECT, evidence.rejectionCode().orElseThrow());
      }
    } catch (Throwable e) { // including Errors such as NoClassDefFoundError
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      retry(attempt, "lookup_failed");
      attempt.failed(e);
    }
    return false;
  }

  private static void retry(Attempt attempt, String code) {
    attempt.setOutcome(Invoker.wasStopped(attempt) ? Exit.CLAIM_RELEASED : Exit.RETRY, code);
  }

  private static <P, R> Evidence<R> lookUp(Registration<P, R> registration, RunningWork<P, R> work)
      throws Exception {
    WorkReconciler<P, R> reconciler = registration.reconciler();
    if (reconciler == null) {
      throw new IllegalStateException(
          "The job must be looked up before it is sent again, but its definition has no reconciler; add reconcile(..) or resolve the job");
    }
    // Unlike the executor's argument, a snapshot gives no access to the fence.
    var snapshot =
        new StoredWork<P, R>(
            work.workId(),
            work.providerKey(),
            work.scope(),
            work.key(),
            work::payload,
            WorkState.LEASED,
            Effect.UNKNOWN,
            Optional::empty,
            Optional.empty(),
            work.attempt(),
            Optional.empty(),
            work.headers(),
            Optional.empty());
    work.attempt.engine().stats().reconcilerCalls.incrementAndGet();
    try (CancellationSource timeout = new CancellationSource(work.attempt.token())) {
      var token = timeout.cancelAfter(registration.contract().leaseDuration()).token();
      return Objects.requireNonNull(
          SendCheck.exempt(() -> reconciler.reconcile(snapshot, token)),
          "reconcile() returned null");
    }
  }

  /** Returns whether the evidence is more than the known rejections of earlier attempts. */
  private static <R> boolean record(
      Registration<?, R> registration, Attempt attempt, Evidence<R> evidence) {
    WorkerContext context = attempt.engine().context();
    var writer =
        new ReconciliationWriter(context.config().store(), context.config().runtimeDataSource());
    AtomicBoolean isNews = new AtomicBoolean();
    context
        .slots()
        .connections()
        .run(
            () ->
                isNews.set(
                    writer.recordBeforeResend(attempt.work(), registration.contract(), evidence)));
    return isNews.get();
  }
}
