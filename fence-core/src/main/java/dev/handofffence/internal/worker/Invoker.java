package dev.handofffence.internal.worker;

import dev.handofffence.FenceException;
import dev.handofffence.PayloadCodec;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.handoff.Invocation;
import dev.handofffence.internal.handoff.InvocationBinder;
import dev.handofffence.internal.handoff.StoreTransactionOutcomes;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.store.Fingerprint;
import dev.handofffence.internal.store.WorkReader;
import java.lang.invoke.MethodHandles;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the application's code for one attempt: decodes the payload, calls the executor with its
 * fence alive, and turns whatever it does into a report. Thread-safe.
 *
 * <p>The permit is committed. Until the executor is called, nothing can have been sent; from then
 * on an outcome that is not known is never taken for a failure.
 */
final class Invoker {

  private static final Logger LOG = LoggerFactory.getLogger(Invoker.class);

  private final InvocationBinder binder;
  private final TransactionRunner transactions;
  private final Events events;
  private final int maxResultBytes;

  Invoker(WorkerConfig options, Events events) {
    this.binder =
        InvocationBinder.open(
            MethodHandles.lookup(),
            options.store(),
            options.queue().fences(),
            new StoreTransactionOutcomes(options.runtimeDataSource(), options.store()));
    this.transactions = options.queue().transactions();
    this.events = events;
    this.maxResultBytes = options.queue().maxPayloadBytes();
  }

  /** Runs the attempt's executor and says how it ended. Throws nothing. */
  void invoke(Attempt attempt) {
    invoke(attempt, attempt.contract());
  }

  private <P, R> void invoke(Attempt attempt, Registration<P, R> contract) {
    Call<P, R> call = prepare(attempt, contract);
    if (call == null) {
      return;
    } else if (attempt.token().isCancelled()) {
      attempt.ends(Exit.CLAIM_RELEASED, "stopped_before_it_began", null);
      return;
    }
    attempt.engine().tally().invoked();
    attempt.called();
    long startedAt = System.nanoTime();
    events.started(attempt);
    try {
      WorkExit<R> exit = call.invocation.run(() -> contract.executor().execute(call.work));
      report(attempt, contract.definition(), exit, call.invocation.wasPrepared());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      unknown(attempt, "executor_interrupted", e);
    } catch (Throwable e) { // also an Error: the effect may have happened
      unknown(attempt, "executor_exception", e);
    } finally {
      events.exited(attempt, System.nanoTime() - startedAt);
    }
  }

  /** An executor's invocation with its Work. */
  private record Call<P, R>(Invocation invocation, WorkContext<P, R> work) {}

  /** Returns null when there is nothing to call; then the attempt has its report. */
  private <P, R> @Nullable Call<P, R> prepare(Attempt attempt, Registration<P, R> contract) {
    ContractRow terms = attempt.terms();
    String step = "payload_undecodable";
    try {
      if (!isReadable(contract.definition(), terms)) {
        attempt.ends(Exit.UNAVAILABLE, "payload_format_unknown", null);
        return null;
      } else if (!isResultKept(contract.definition(), terms)) {
        attempt.ends(Exit.UNAVAILABLE, "result_format_unknown", null);
        return null;
      } else if (!isIntact(attempt.work(), contract.definition().name())) {
        attempt.ends(Exit.UNAVAILABLE, "payload_hash_mismatch", null);
        return null;
      }
      P payload =
          WorkReader.payload(
              contract.definition(),
              terms.version(),
              terms.payloadFormat(),
              attempt.work().payload());
      step = "executor_unavailable";
      Invocation invocation = binder.prepare(attempt.claim());
      return new Call<>(
          invocation, new RunningWork<>(attempt, payload, invocation, transactions, events));
    } catch (Throwable e) { // also an Error, of a class that is missing for instance
      if (e.getCause() instanceof InterruptedException) { // says nothing about the contract
        Thread.currentThread().interrupt();
        attempt.ends(Exit.CLAIM_RELEASED, "interrupted_before_it_began", null);
        return null;
      }
      LOG.warn(
          "Work {} of contract {} cannot run here: {} {}, {}",
          attempt.workId(),
          contract.definition(),
          Problem.CONTRACT_UNAVAILABLE.code(),
          step,
          Failures.describe(e));
      attempt.ends(Exit.UNAVAILABLE, step, null);
    }
    return null;
  }

  /** Whether the payload is the one that was accepted. */
  private static boolean isIntact(ClaimedWork work, String contract) {
    return MessageDigest.isEqual(work.fingerprint(), Fingerprint.of(contract, work.payload()));
  }

  private static boolean isReadable(WorkContract<?, ?> contract, ContractRow terms) {
    return WorkReader.codec(contract, terms.version())
        .filter(codec -> codec.format().equals(terms.payloadFormat()))
        .isPresent();
  }

  /**
   * Whether results have the format that the Work was accepted with; one without a result has any.
   */
  private static boolean isResultKept(WorkContract<?, ?> contract, ContractRow terms) {
    return !contract.hasResult()
        || !hasResult(terms)
        || contract.resultCodec().format().equals(terms.resultFormat());
  }

  private static boolean hasResult(ContractRow terms) {
    return !terms.resultFormat().equals(PayloadCodecs.NONE);
  }

  private <R> void report(
      Attempt attempt,
      WorkContract<?, R> definition,
      @Nullable WorkExit<R> exit,
      boolean wasPrepared) {
    if (exit instanceof WorkExit.Succeeded<R>
        && !wasPrepared
        && attempt.terms().providerSafety() != ProviderSafety.IDEMPOTENT) {
      LOG.error(
          "Work {} of contract {}: {}",
          attempt.workId(),
          definition,
          new FenceException(Problem.HANDOFF_MISSING).getMessage());
      attempt.ends(Exit.UNKNOWN, Problem.HANDOFF_MISSING.code(), null);
    } else if (exit instanceof WorkExit.Succeeded<R> succeeded) {
      succeeded(attempt, definition, succeeded.result());
    } else if (exit instanceof WorkExit.RetryBeforeEffect<R> retry) {
      attempt.ends(wasStopped(attempt) ? Exit.CLAIM_RELEASED : Exit.RETRY, retry.code(), null);
    } else if (exit instanceof WorkExit.FailedWithoutEffect<R> failed) {
      attempt.ends(Exit.NO_EFFECT, failed.code(), null);
    } else if (exit instanceof WorkExit.Ambiguous<R> ambiguous) {
      attempt.ends(Exit.UNKNOWN, ambiguous.code(), null);
    } else {
      attempt.ends(Exit.UNKNOWN, "no_exit", null);
    }
  }

  /** A worker that stops costs no attempt; one that has used up its time does. */
  private static boolean wasStopped(Attempt attempt) {
    return attempt.token().isCancelled() && !attempt.timeout().isCancelled();
  }

  /** A promised result that cannot be kept leaves the outcome unknown: the effect is not proven. */
  private <R> void succeeded(Attempt attempt, WorkContract<?, R> definition, @Nullable R result) {
    if (!definition.hasResult() || !hasResult(attempt.terms())) {
      attempt.ends(Exit.SUCCEEDED, null, null);
    } else if (result == null) {
      attempt.ends(Exit.UNKNOWN, "result_missing", null);
    } else {
      keep(attempt, definition.resultCodec(), result);
    }
  }

  private <R> void keep(Attempt attempt, PayloadCodec<R> codec, R result) {
    try {
      byte[] bytes = codec.encode(result);
      if (bytes.length <= maxResultBytes) {
        attempt.ends(Exit.SUCCEEDED, null, bytes);
      } else {
        LOG.warn(
            "Work {}: its result has {} bytes; {} are allowed",
            attempt.workId(),
            bytes.length,
            maxResultBytes);
        attempt.ends(Exit.UNKNOWN, "result_too_large", null);
      }
    } catch (Throwable e) { // also an Error: the effect has happened
      unknown(attempt, "result_unencodable", e);
    }
  }

  /** The log names the kind of the failure and its codes: its message may carry anything. */
  private static void unknown(Attempt attempt, String code, Throwable failure) {
    attempt.ends(Exit.UNKNOWN, code, null);
    LOG.warn(
        "Work {} attempt {} ended without a known outcome: {}, {}",
        attempt.workId(),
        attempt.claim().attempt(),
        code,
        Failures.describe(failure));
  }
}
