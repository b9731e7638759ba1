package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.ProviderResponse;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.store.ErrorSql;
import dev.handofffence.operator.ErrorSource;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of one attempt, from the claim until its outcome is recorded.
 *
 * <p>The database decides whether a lease is valid. The local clock only schedules renewals and
 * cancellation. Lease and start state are thread-safe; the outcome is handed to the {@link
 * OutcomeWriter} thread when the attempt finishes.
 */
final class Attempt {

  /** A lease is renewed when less than this fraction of its duration remains. */
  private static final double RENEWAL_THRESHOLD = 0.6;

  /** The minimum delay between renewals, as a fraction of the lease duration. */
  private static final double MIN_RENEWAL_DELAY = 0.05;

  /** The thread pool must start an attempt within a third of the configured lease duration. */
  private static final int START_TIMEOUT_DIVISOR = 3;

  private enum StartState {
    WAITING,
    SUBMITTED,
    STARTED,
    WITHDRAWN
  }

  private final ClaimedWork work;
  private final ContractRow contractRow;
  private final Registration<?, ?> registration;
  private final Engine engine;
  private final long claimedAt;
  private final CancellationSource cancellation = new CancellationSource();
  private final CancellationSource timeout = new CancellationSource();
  private final AtomicReference<StartState> startState = new AtomicReference<>(StartState.WAITING);

  private volatile long leaseEndsAt;
  private volatile long renewAt;
  private volatile boolean leaseLost;
  private volatile boolean running;
  private volatile boolean called;
  private boolean sent;
  private volatile @Nullable ApplicationError error;
  private boolean closed;
  private boolean lossReported;

  private Exit exit = Exit.UNKNOWN;
  private @Nullable String code = "executor_exception";
  private byte @Nullable [] result;
  private @Nullable Duration delay;
  private @Nullable String reference;

  /**
   * Creates an attempt for a new claim.
   *
   * @param contractRow the contract settings stored when the job was enqueued
   * @param claimedAt {@link System#nanoTime()} before the claim query was sent
   */
  Attempt(
      ClaimedWork work,
      ContractRow contractRow,
      Registration<?, ?> registration,
      Engine engine,
      long claimedAt) {
    this.work = work;
    this.contractRow = contractRow;
    this.registration = registration;
    this.engine = engine;
    this.claimedAt = claimedAt;
    extend(claimedAt, work.leaseNanos());
  }

  ClaimedWork work() {
    return work;
  }

  Claim claim() {
    return work.claim();
  }

  UUID workId() {
    return work.claim().workId();
  }

  ContractRow contractRow() {
    return contractRow;
  }

  Registration<?, ?> contract() {
    return registration;
  }

  Engine engine() {
    return engine;
  }

  CancellationToken token() {
    return cancellation.token();
  }

  /** Returns a token that is canceled when the lease is lost. */
  CancellationToken timeout() {
    return timeout.token();
  }

  /** Cancels the executor's token. Application callbacks run on the calling thread. */
  void cancel() {
    if (leaseLost) {
      timeout.cancel(); // first, because application callbacks may throw or block
    }
    cancellation.cancel();
  }

  long nanosSinceClaim() {
    return nanosSinceClaim(System.nanoTime());
  }

  long nanosSinceClaim(long now) {
    return now - claimedAt;
  }

  /** Updates the lease. Counting from before the query keeps the local expiry conservative. */
  void extend(long sentAt, long remainingNanos) {
    double duration = contractRow.leaseDuration().toNanos();
    leaseEndsAt = sentAt + remainingNanos;
    renewAt =
        sentAt
            + (long)
                Math.max(
                    remainingNanos - RENEWAL_THRESHOLD * duration, MIN_RENEWAL_DELAY * duration);
  }

  void markLeaseLost() {
    leaseLost = true;
  }

  /** Returns true at most once, and only while the executor is running. */
  synchronized boolean shouldReportLoss() {
    boolean shouldReport = running && !lossReported;
    lossReported |= shouldReport;
    return shouldReport;
  }

  long leaseEndsAt() {
    return leaseEndsAt;
  }

  long renewAt() {
    return renewAt;
  }

  /** Whether the lease is valid by the local clock. */
  boolean hasLease(long now) {
    return !leaseLost && leaseEndsAt - now > 0;
  }

  boolean isStartOverdue(long now) {
    return nanosSinceClaim(now) > contractRow.leaseDuration().toNanos() / START_TIMEOUT_DIVISOR;
  }

  void markSubmitted() {
    startState.set(StartState.SUBMITTED);
  }

  /** Takes responsibility for finishing the attempt. Succeeds for only one caller. */
  boolean begin() {
    return startState.compareAndSet(StartState.SUBMITTED, StartState.STARTED);
  }

  /** Withdraws an attempt that the thread pool has not started. Its slot stays occupied. */
  boolean withdraw() {
    return startState.compareAndSet(StartState.SUBMITTED, StartState.WITHDRAWN);
  }

  /** Returns true, once, when the thread pool reaches a withdrawn attempt. */
  boolean acknowledgeWithdrawal() {
    return startState.compareAndSet(StartState.WITHDRAWN, StartState.STARTED);
  }

  boolean wasCalled() {
    return called;
  }

  void markCalled() {
    called = true;
  }

  @Nullable String code() {
    return code;
  }

  /** Whether the attempt occupies a slot: it is executing, or withdrawn but still queued. */
  boolean isRunning() {
    return running || startState.get() == StartState.WITHDRAWN;
  }

  void setRunning(boolean value) {
    running = value;
  }

  /** Sets the outcome to record. The default is ambiguous. */
  void setOutcome(Exit newExit, @Nullable String reason, byte @Nullable [] value) {
    exit = newExit;
    code = reason;
    result = value;
  }

  /** Sets an outcome without effect that delays the next attempt. */
  void setDelayedOutcome(Exit newExit, String reason, Duration newDelay) {
    setOutcome(newExit, reason, null);
    delay = newDelay;
  }

  /** Keeps the exception to log and to store with the outcome. */
  void failed(Throwable thrown) {
    error = engine.context().config().redact(thrown);
  }

  Optional<ApplicationError> error() {
    return Optional.ofNullable(error);
  }

  Stream<ErrorSql.Entry> errorsToStore() {
    return error().stream()
        .map(
            each ->
                new ErrorSql.Entry(
                    claim().scopeKey(),
                    workId(),
                    ErrorSource.ATTEMPT,
                    claim().leaseGeneration(),
                    each));
  }

  void setPending(WorkExit.Pending<?> pending) {
    setDelayedOutcome(Exit.PENDING, "pending", pending.timeout());
    reference = pending.reference();
  }

  /** Returns true for the first caller only. */
  synchronized boolean close() {
    boolean isFirst = !closed;
    closed = true;
    return isFirst;
  }

  void setSent(boolean value) {
    sent = value;
  }

  /** Returns the input for the provider's hold or circuit breaker, if there is any. */
  @Nullable ProviderResponse response() {
    if (exit == Exit.THROTTLED) {
      return new ProviderResponse(claim(), false, delay);
    }
    boolean affectsCircuit = sent && hasProvider() && exit != Exit.CLAIM_RELEASED;
    return affectsCircuit
        ? new ProviderResponse(
            claim(), exit == Exit.RETRY || exit == Exit.UNKNOWN || exit == Exit.RECONCILE, null)
        : null;
  }

  private boolean hasProvider() {
    return engine.waits().hasProvider(contractRow.key());
  }

  AttemptOutcome outcome() {
    return new AttemptOutcome(claim(), exit, code, result, delay, reference);
  }

  /**
   * Whether to record the outcome immediately. This applies if flow control depends on it, or if
   * losing it in a crash would suspend the job.
   */
  boolean isUrgent() {
    return !mayBeRepeated(contractRow) || exit == Exit.THROTTLED || hasProvider();
  }

  /** Whether another attempt with the same provider key is safe. */
  private static boolean mayBeRepeated(ContractRow contractRow) {
    return contractRow.providerSafety() == ProviderSafety.IDEMPOTENT
        || contractRow.providerSafety() == ProviderSafety.PROVIDER_KEYED;
  }
}
