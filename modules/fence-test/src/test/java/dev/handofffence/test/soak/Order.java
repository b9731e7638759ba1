package dev.handofffence.test.soak;

import dev.handofffence.Evidence;
import dev.handofffence.WorkContract;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * An order that the soak test charges, with the faults to inject and the events observed so far.
 * Each order has its own {@link Account}. Duplicate charges are therefore counted even if they come
 * from different jobs or use different provider keys.
 */
final class Order {

  /** The simulated result of one provider call. */
  enum Response {
    OK,
    UNREACHABLE,
    LOST_REQUEST,
    LOST_RESPONSE,
    /**
     * The provider makes the charge but returns an error. If the provider deduplicates requests,
     * later calls with the same provider key get the same error.
     */
    STORED_ERROR,
    DECLINED,
    LOST_DECLINE,
    PENDING,
    LOST_PENDING
  }

  /**
   * What happens to an attempt for this order on a {@link StalledWorker}, which simulates a worker
   * that stops responding.
   */
  enum Stall {
    /** The attempt blocks before its handoff. */
    BEFORE_HANDOFF,
    /** The attempt throws between the handoff and the provider call, and then blocks. */
    CRASH_BEFORE_SEND,
    /** The attempt throws after the provider call, and then blocks. */
    CRASH_AFTER_SEND,
    /** The attempt calls the provider, and blocks before it reports the outcome. */
    SLOW_RESPONSE
  }

  /** The job's payload. Unlike the key, it is never reused. */
  final String id;

  final String key;
  final Deployment deployment;

  /** The job's start time on the simulated clock, {@link Shop#now}. */
  final Duration startTime;

  final Account account;

  /** The random choices that worker threads make for this order. */
  final Random random;

  /** Whether attempts and lookups report the references of successes and rejections. */
  final boolean namesOperations;

  /** Whether the reconciler answers "not found", instead of vouching that nothing can arrive. */
  final boolean hasSearchOnly;

  /**
   * The responses to the next provider calls. Once this queue is empty, no more faults are injected
   * into the calls.
   */
  final Queue<Response> responses = new ConcurrentLinkedQueue<>();

  /**
   * The exceptions to the usual guarantees that apply to this order because a failover lost
   * commits.
   */
  final Set<KnownLimit> limits = EnumSet.noneOf(KnownLimit.class);

  /** The number of duplicate charges that the test tolerates because of {@link #limits}. */
  int allowedExtraCharges;

  volatile Stall stall = Stall.SLOW_RESPONSE;

  /** Whether a webhook may arrive before the response to a request. */
  volatile boolean hasEarlyWebhooks;

  /** Whether another order gets the key if a failover loses this one. */
  boolean losesItsKey;

  /** Whether the handoff callback currently denies the charge. */
  volatile boolean denied;

  /** Whether the job was canceled, and no operator has overridden that. */
  volatile boolean canceled;

  volatile boolean attempted;
  volatile int handoffs;
  volatile boolean sentAfterCancellation;
  volatile boolean sentEarly;

  /** Whether an attempt or a webhook has reported a successful charge to the library. */
  volatile boolean successReported;

  /**
   * Whether an attempt said "no answer" or "accepted" after a lookup had found no live operation.
   * Nothing tells the library whether that request was sent before or after the lookup.
   */
  volatile boolean reportedAfterLookup;

  /** Whether such a report was "accepted". For all that is known, the operation is still live. */
  volatile boolean acceptedAfterLookup;

  /** How many lookups have found no live operation. */
  volatile int emptyLookups;

  /** Whether somebody other than the job has charged the order, using the job's provider key. */
  boolean paidElsewhere;

  /** Whether an operator has wrongly declared that the charge was rejected. */
  boolean wronglyResolved;

  boolean survivedFailover;
  boolean enqueuedInReplayPeriod;

  /**
   * Whether the job was enqueued during an unacknowledged failover, and no worker has run since.
   */
  boolean awaitsReview;

  // What the oracle has seen
  boolean wasFinished;
  boolean finishedBeforeCallbackWasAdded;
  boolean wasUnsuccessfulDespiteCharge;
  boolean hasConflict;

  Order(String id, String key, Deployment deployment, Duration startTime, long seed) {
    this.id = id;
    this.key = key;
    this.deployment = deployment;
    this.startTime = startTime;
    this.account = new Account(id);
    this.random = new Random(seed);
    this.namesOperations = random.nextBoolean();
    this.hasSearchOnly = random.nextInt(4) > 0;
  }

  WorkContract<String, String> contract() {
    return deployment.contract();
  }

  boolean isLive() {
    return !account.live().isEmpty();
  }

  boolean isPaid() {
    return !account.receipts().isEmpty();
  }

  /** Asks the provider, as a reconciler or an operator would. */
  Evidence<String> lookUp(UUID providerKey, Optional<String> reference) {
    Evidence<String> evidence = account.lookUp(providerKey, reference, namesOperations);
    if (reference.isEmpty() && !evidence.isApplied() && !evidence.isUnknown()) {
      countEmptyLookup();
    }
    return evidence;
  }

  synchronized void countEmptyLookup() {
    emptyLookups++;
  }

  synchronized void countHandoff() {
    handoffs++;
  }
}
