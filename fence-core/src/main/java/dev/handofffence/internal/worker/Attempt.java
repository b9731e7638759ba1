package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.dispatch.Exit;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One claim of this process, from its take until its end is recorded: the Work, what is known of
 * its lease, the token of its executor, and in the end its report.
 *
 * <p>The database decides about leases. The local clock, read before the database was asked, only
 * says when to ask again and when to stop the executor. Thread-safe until it has ended; then it
 * belongs to the thread that records it.
 */
final class Attempt {

  /** A lease is renewed when less than this part of its duration is left. */
  private static final double RENEWED_AT = 0.6;

  /** Renewals that are due again at once, since a row was locked, wait this part of a lease. */
  private static final double PAUSE = 0.05;

  /** The executor service has this part of a lease, also where the deadline cuts the lease. */
  private static final int SHARE_TO_BEGIN = 3;

  private enum Start {
    WAITING,
    SUBMITTED,
    BEGUN,
    TAKEN_BACK
  }

  private final ClaimedWork work;
  private final ContractRow terms;
  private final Registration<?, ?> contract;
  private final Engine engine;
  private final long takenAt;
  private final CancellationSource cancellation = new CancellationSource();
  private final CancellationSource timeout = new CancellationSource();
  private final AtomicReference<Start> start = new AtomicReference<>(Start.WAITING);

  private volatile long leaseEndsAt;
  private volatile long renewAt;
  private volatile boolean lost;
  private volatile boolean running;
  private volatile boolean called;
  private boolean closed;
  private boolean toldLoss;

  private Exit exit = Exit.UNKNOWN;
  private @Nullable String code = "executor_exception";
  private byte @Nullable [] result;

  /**
   * Begins with the lease that the take was granted.
   *
   * @param terms what the Work was accepted with
   * @param engine answers for the claim
   * @param takenAt {@link System#nanoTime()} before the database was asked
   */
  Attempt(
      ClaimedWork work,
      ContractRow terms,
      Registration<?, ?> contract,
      Engine engine,
      long takenAt) {
    this.work = work;
    this.terms = terms;
    this.contract = contract;
    this.engine = engine;
    this.takenAt = takenAt;
    extend(takenAt, work.leaseNanos());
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

  ContractRow terms() {
    return terms;
  }

  Registration<?, ?> contract() {
    return contract;
  }

  Engine engine() {
    return engine;
  }

  CancellationToken token() {
    return cancellation.token();
  }

  /** Fires when the lease has ended: the result of the executor is no longer awaited. */
  CancellationToken timeout() {
    return timeout.token();
  }

  /** Stops the executor, as far as it listens; runs the application's reactions on this thread. */
  void cancel() {
    if (lost) {
      timeout.cancel(); // first: the application's reactions may throw or block
    }
    cancellation.cancel();
  }

  long nanosSinceTake() {
    return nanosSinceTake(System.nanoTime());
  }

  /** Returns how long the Work has waited since its take was asked for. */
  long nanosSinceTake(long now) {
    return now - takenAt;
  }

  /** Takes note of what is left of the lease, counted from before the question. */
  void extend(long askedAt, long remainingNanos) {
    double duration = terms.leaseDuration().toNanos();
    leaseEndsAt = askedAt + remainingNanos;
    renewAt = askedAt + (long) Math.max(remainingNanos - RENEWED_AT * duration, PAUSE * duration);
  }

  /** Takes note that the lease has ended. */
  void lose() {
    lost = true;
  }

  /** Whether the end of the lease is to be told: once, and only while the executor runs. */
  synchronized boolean tellsLoss() {
    boolean isNews = running && !toldLoss;
    toldLoss |= isNews;
    return isNews;
  }

  long leaseEndsAt() {
    return leaseEndsAt;
  }

  long renewAt() {
    return renewAt;
  }

  /** Whether the lease lives, by the local clock: it never outlives that of the database. */
  boolean hasLease(long now) {
    return !lost && leaseEndsAt - now > 0;
  }

  /** Whether the executor service should have begun it by now. */
  boolean shouldHaveBegun(long now) {
    return nanosSinceTake(now) > terms.leaseDuration().toNanos() / SHARE_TO_BEGIN;
  }

  /** Takes note that the executor service has it. */
  void submitted() {
    start.set(Start.SUBMITTED);
  }

  /** Decides who ends the attempt: true for one caller only. */
  boolean begin() {
    return start.compareAndSet(Start.SUBMITTED, Start.BEGUN);
  }

  /** Ends an attempt that its executor service has not begun; it keeps its place there. */
  boolean takeBack() {
    return start.compareAndSet(Start.SUBMITTED, Start.TAKEN_BACK);
  }

  /** Whether it was taken back and the executor service has come to it after all. */
  boolean comesTooLate() {
    return start.compareAndSet(Start.TAKEN_BACK, Start.BEGUN);
  }

  /** Whether the executor was called. */
  boolean hasBegun() {
    return called;
  }

  void called() {
    called = true;
  }

  @Nullable String code() {
    return code;
  }

  /** Whether it keeps its place: code of the application runs for it, or has yet to return. */
  boolean isRunning() {
    return running || start.get() == Start.TAKEN_BACK;
  }

  void running(boolean value) {
    running = value;
  }

  /** Decides what is reported. Until then it is an unknown outcome. */
  void ends(Exit how, @Nullable String why, byte @Nullable [] value) {
    exit = how;
    code = why;
    result = value;
  }

  /** Counts the end of the attempt: true for the first caller only. */
  synchronized boolean close() {
    boolean isFirst = !closed;
    closed = true;
    return isFirst;
  }

  AttemptOutcome report() {
    return new AttemptOutcome(claim(), exit, code, result);
  }

  /** Whether losing the report with the process would cost a decision and not just a repetition. */
  boolean isUrgent() {
    return !mayBeRepeated(terms);
  }

  /** Whether another attempt with the same provider key does no harm. */
  static boolean mayBeRepeated(ContractRow terms) {
    return terms.providerSafety() == ProviderSafety.IDEMPOTENT
        || terms.providerSafety() == ProviderSafety.PROVIDER_KEYED;
  }
}
