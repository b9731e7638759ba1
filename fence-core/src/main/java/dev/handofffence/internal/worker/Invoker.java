package dev.handofffence.internal.worker;

import dev.handofffence.PayloadCodec;
import dev.handofffence.Problem;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.handoff.CommitVerifier;
import dev.handofffence.internal.handoff.Invocation;
import dev.handofffence.internal.handoff.InvocationBinder;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.log.JobMdc;
import dev.handofffence.internal.store.Fingerprint;
import dev.handofffence.internal.store.WorkReader;
import java.lang.invoke.MethodHandles;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one attempt: decodes the payload, calls the executor with an active fence, and converts its
 * result or exception to an outcome. Thread-safe.
 *
 * <p>The permit is already committed. A failure before the executor is called has no effect. An
 * exception after that point is ambiguous.
 */
final class Invoker {

  private static final Logger LOG = LoggerFactory.getLogger(Invoker.class);

  private final InvocationBinder binder;
  private final TransactionRunner transactions;
  private final Events events;
  private final int maxResultBytes;

  Invoker(WorkerConfig config, Events events) {
    this.binder =
        InvocationBinder.open(
            MethodHandles.lookup(),
            config.store(),
            config.queue().fences(),
            new CommitVerifier(config.runtimeDataSource(), config.store()));
    this.transactions = config.queue().transactions();
    this.events = events;
    this.maxResultBytes = config.queue().maxPayloadBytes();
  }

  void invoke(Attempt attempt) {
    JobMdc.run(
        attempt.workId(),
        attempt.contractRow().name(),
        attempt.claim().scope(),
        attempt.claim().attempt(),
        () -> {
          invoke(attempt, attempt.contract());
          attempt.error().ifPresent(error -> log(attempt, error));
        });
  }

  private static void log(Attempt attempt, ApplicationError error) {
    LOG.warn(
        "Job {} attempt {} failed: {}, {}",
        attempt.workId(),
        attempt.claim().attempt(),
        attempt.code(),
        error.summary(),
        error.throwable());
  }

  private <P, R> void invoke(Attempt attempt, Registration<P, R> contract) {
    Call<P, R> call = prepare(attempt, contract);
    if (call == null) {
      return;
    } else if (attempt.token().isCancelled()) {
      attempt.setOutcome(Exit.CLAIM_RELEASED, "stopped_before_start", null);
      return;
    }
    attempt.engine().stats().invoked();
    attempt.markCalled();
    long startedAt = System.nanoTime();
    events.started(attempt);
    try {
      WorkExit<R> exit = call.invocation.run(() -> contract.executor().execute(call.work));
      applyExit(attempt, contract.definition(), ExitCheck.verify(attempt, call.invocation, exit));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      applyException(attempt, call.invocation, "executor_interrupted", e);
    } catch (Throwable e) { // including Errors: the effect may have happened
      applyException(attempt, call.invocation, "executor_exception", e);
    } finally {
      attempt.setSent(call.invocation.mayHaveSent(attempt.contractRow().providerSafety()));
      events.exited(attempt, System.nanoTime() - startedAt);
    }
  }

  private record Call<P, R>(Invocation invocation, WorkContext<P, R> work) {}

  /** Prepares the call. If the job cannot run here, sets the outcome and returns null. */
  private <P, R> @Nullable Call<P, R> prepare(Attempt attempt, Registration<P, R> contract) {
    ContractRow contractRow = attempt.contractRow();
    String failureCode = "payload_undecodable";
    try {
      if (!isReadable(contract.definition(), contractRow)) {
        attempt.setOutcome(Exit.UNAVAILABLE, "payload_format_unknown", null);
        return null;
      } else if (!isResultCompatible(contract.definition(), contractRow)) {
        attempt.setOutcome(Exit.UNAVAILABLE, "result_format_unknown", null);
        return null;
      } else if (!isIntact(attempt.work(), contractRow)) {
        attempt.setOutcome(Exit.UNAVAILABLE, "payload_hash_mismatch", null);
        return null;
      }
      P payload =
          WorkReader.payload(
              contract.definition(),
              contractRow.version(),
              contractRow.payloadFormat(),
              attempt.work().payload());
      failureCode = "executor_unavailable";
      Invocation invocation = binder.prepare(attempt.claim(), () -> isCurrent(attempt));
      return new Call<>(
          invocation, new RunningWork<>(attempt, payload, invocation, transactions, events));
    } catch (Throwable e) { // including Errors such as NoClassDefFoundError
      if (e.getCause() instanceof InterruptedException) { // not a decoding failure
        Thread.currentThread().interrupt();
        attempt.setOutcome(Exit.CLAIM_RELEASED, "interrupted_before_start", null);
        return null;
      }
      LOG.warn(
          "Job {} of contract {} cannot run here: {} {}, {}",
          attempt.workId(),
          contract.definition(),
          Problem.CONTRACT_UNAVAILABLE.code(),
          failureCode,
          Failures.describe(e));
      attempt.setOutcome(Exit.UNAVAILABLE, failureCode, null);
      attempt.failed(e);
    }
    return null;
  }

  private static boolean isCurrent(Attempt attempt) {
    return !attempt.token().isCancelled()
        && !attempt.timeout().isCancelled()
        && attempt.hasLease(System.nanoTime());
  }

  /** Whether the payload matches the fingerprint stored at enqueue time. */
  private static boolean isIntact(ClaimedWork work, ContractRow contractRow) {
    return MessageDigest.isEqual(
        work.fingerprint(),
        Fingerprint.of(contractRow.name(), contractRow.payloadFormat(), work.payload()));
  }

  private static boolean isReadable(WorkContract<?, ?> contract, ContractRow contractRow) {
    return WorkReader.codec(contract, contractRow.version())
        .filter(codec -> codec.format().equals(contractRow.payloadFormat()))
        .isPresent();
  }

  /** Whether the registered and stored result formats match, or either side has no result. */
  private static boolean isResultCompatible(WorkContract<?, ?> contract, ContractRow contractRow) {
    return !contract.hasResult()
        || !hasResult(contractRow)
        || contract.resultCodec().format().equals(contractRow.resultFormat());
  }

  private static boolean hasResult(ContractRow contractRow) {
    return !contractRow.resultFormat().equals(PayloadCodecs.NONE);
  }

  private <R> void applyExit(
      Attempt attempt, WorkContract<?, R> definition, @Nullable WorkExit<R> exit) {
    if (exit instanceof WorkExit.Succeeded<R> succeeded) {
      succeeded(attempt, definition, succeeded.result());
    } else if (exit instanceof WorkExit.RetryBeforeEffect<R> retry) {
      attempt.setOutcome(
          wasStopped(attempt) ? Exit.CLAIM_RELEASED : Exit.RETRY, retry.code(), null);
    } else if (exit instanceof WorkExit.Snooze<R> snooze) {
      attempt.setDelayedOutcome(Exit.SNOOZED, snooze.code(), snooze.delay());
    } else if (exit instanceof WorkExit.Throttled<R> throttled) {
      attempt.setDelayedOutcome(Exit.THROTTLED, throttled.code(), throttled.delay());
    } else if (exit instanceof WorkExit.FailedWithoutEffect<R> failed) {
      attempt.setOutcome(Exit.NO_EFFECT, failed.code(), null);
    } else if (exit instanceof WorkExit.Ambiguous<R> ambiguous) {
      attempt.setOutcome(Exit.UNKNOWN, ambiguous.code(), null);
    } else if (exit instanceof WorkExit.Rejected<R> rejected) {
      attempt.setOutcome(Exit.REJECTED, rejected.code(), null);
    } else if (exit instanceof WorkExit.Reconcile<R> reconcile) {
      attempt.setOutcome(Exit.RECONCILE, reconcile.code(), null);
    } else if (exit instanceof WorkExit.Pending<R> pending) {
      attempt.setPending(pending);
    } else {
      attempt.setOutcome(Exit.UNKNOWN, "no_exit", null);
    }
  }

  /** A shutdown does not count toward the attempt limit, but a timeout does. */
  private static boolean wasStopped(Attempt attempt) {
    return attempt.token().isCancelled() && !attempt.timeout().isCancelled();
  }

  /**
   * If the result cannot be stored, the job succeeds without it, and the history has the reason.
   */
  private <R> void succeeded(Attempt attempt, WorkContract<?, R> definition, @Nullable R result) {
    if (!definition.hasResult() || !hasResult(attempt.contractRow())) {
      attempt.setOutcome(Exit.SUCCEEDED, null, null);
    } else if (result == null) {
      attempt.setOutcome(Exit.SUCCEEDED, "result_missing", null);
    } else {
      encodeResult(attempt, definition.resultCodec(), result);
    }
  }

  private <R> void encodeResult(Attempt attempt, PayloadCodec<R> codec, R result) {
    try {
      byte[] bytes = codec.encode(result);
      if (bytes.length <= maxResultBytes) {
        attempt.setOutcome(Exit.SUCCEEDED, null, bytes);
      } else {
        LOG.warn(
            "Job {}: the result has {} bytes, but the maximum is {}",
            attempt.workId(),
            bytes.length,
            maxResultBytes);
        attempt.setOutcome(Exit.SUCCEEDED, "result_too_large", null);
      }
    } catch (Throwable e) { // including Errors: the effect has happened
      attempt.setOutcome(Exit.SUCCEEDED, "result_unencodable", null);
      LOG.warn(
          "Job {} succeeded without its result: result_unencodable, {}",
          attempt.workId(),
          Failures.describe(e));
    }
  }

  private static void applyException(
      Attempt attempt, Invocation invocation, String code, Throwable failure) {
    if (invocation.observed() instanceof WorkExit.Pending<?> pending) {
      attempt.setPending(pending);
    } else {
      attempt.setOutcome(Exit.UNKNOWN, code, null);
    }
    attempt.failed(failure);
  }
}
