package dev.handofffence.internal.attempt;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.SendCheck;
import dev.handofffence.WorkReconciler;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.loop.BoundScope;
import dev.handofffence.internal.loop.Registration;
import dev.handofffence.internal.loop.WorkerConfig;
import dev.handofffence.internal.thread.Threads;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Asks the reconciler right before a send that rests on an operator's "ruled out" (protocol section
 * 7). The provider may have paid since the operator has looked. Thread-safe.
 *
 * <p>If the reconciler fails or hangs, the finding stands, because a broken search is often why an
 * operator has decided. The call has its own thread, so that the attempt can stop waiting for it.
 */
final class ResendCheck {

  private static final Logger LOG = LoggerFactory.getLogger(ResendCheck.class);

  private final WorkerConfig config;

  /** Limits the threads that each contract's reconciler can keep by never returning. */
  private final Map<String, Semaphore> threads = new ConcurrentHashMap<>();

  ResendCheck(WorkerConfig config) {
    this.config = config;
  }

  /** Returns the reconciler's answer if it has found a payment, and null if the job may send. */
  <P, R> @Nullable Evidence<R> findPayment(
      Registration<P, R> registration, RunningWork<P, R> work) {
    WorkReconciler<P, R> reconciler = registration.reconciler();
    if (reconciler == null || !work.attempt.work().needsLookup()) {
      return null;
    }
    String contract = registration.contract().name();
    Semaphore free =
        threads.computeIfAbsent(contract, name -> new Semaphore(2 * config.concurrency()));
    if (!free.tryAcquire()) {
      return sendsUnchecked(contract, work, "its earlier calls have not returned");
    }
    // A short lease can be all the time that the attempt has, so half is left for the send.
    Duration limit = work.attempt.leaseDuration().dividedBy(2);
    var call = new FutureTask<@Nullable Evidence<R>>(() -> ask(reconciler, work, limit));
    Threads.start(
        "resend-check",
        () -> {
          call.run();
          free.release();
        });
    try {
      return call.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      return sendsUnchecked(contract, work, "it has not answered within " + limit);
    } catch (ExecutionException e) {
      Throwable failure = Objects.requireNonNullElse(e.getCause(), e);
      return sendsUnchecked(contract, work, "it threw " + Failures.describe(failure));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      work.attempt.cancel(); // so that the job is requeued
      return null;
    }
  }

  private static <P, R> @Nullable Evidence<R> ask(
      WorkReconciler<P, R> reconciler, RunningWork<P, R> work, Duration limit) throws Exception {
    BoundScope scope = work.bindScope();
    try (scope;
        CancellationSource timeout = new CancellationSource(work.cancellation())) {
      CancellationToken token = timeout.cancelAfter(limit).token();
      Evidence<R> found = SendCheck.exempt(() -> reconciler.reconcile(work, token));
      return found != null
              && (found.isApplied() || found.isPending() || hasNewReversal(found, work))
          ? found
          : null;
    }
  }

  /**
   * A payment that has come back must be recorded, or a late webhook would report it as paid. One
   * that is already recorded does not stop the send, because the operator has decided with it.
   */
  private static boolean hasNewReversal(Evidence<?> found, RunningWork<?, ?> work) {
    return found.operations().stream()
        .filter(Evidence::isReversed)
        .flatMap(each -> each.reference().stream())
        .anyMatch(reference -> !work.attempt.work().reversed().contains(reference));
  }

  private <R> @Nullable Evidence<R> sendsUnchecked(
      String contract, RunningWork<?, ?> work, String reason) {
    String cause = "The reconciler of " + contract + " could not check \"ruled out\": " + reason;
    config.failures().log(LOG, Level.WARN, cause, "Job " + work.workId() + ": " + cause);
    return null;
  }
}
