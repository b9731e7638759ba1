package dev.handofffence.internal.claim;

import dev.handofffence.internal.store.Claim;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * What a worker remembers of flow control. This is only a cache: the database enforces every limit
 * and pause. It holds two things:
 *
 * <ul>
 *   <li>A <em>wait</em> says that a claim would get no jobs from some partitions, so that the
 *       worker does not keep trying.
 *   <li>A <em>restriction</em> says that a provider has a limit or has recently failed. Its jobs
 *       can be claimed, but are not prefetched (claimed before they can start), because they would
 *       count toward the limit while they wait. Their outcomes are recorded without delay, because
 *       the limits and circuit breakers in the database react only to recorded outcomes.
 * </ul>
 *
 * <p>Only {@link #hasSeenProvider}, {@link #observe}, {@link #release} and the methods about
 * restrictions are thread-safe.
 */
public final class FlowWaits {

  /** Every wait is rechecked at this interval, because another process may have ended it. */
  private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Slows down rechecks when hundreds of scopes are waiting. If a wait applies to a single scope,
   * its recheck interval is at least this time multiplied by the number of current waits.
   */
  private static final long RECHECK_NANOS_PER_SCOPE = TimeUnit.MILLISECONDS.toNanos(5);

  /** The scope key of a wait that applies to every scope. */
  private static final long ALL_SCOPES = 0;

  /**
   * The threshold of the circuit breaker that a contract has by default if its sends cannot safely
   * be repeated. Once this many such sends of a contract have failed, the circuit may open as soon
   * as they are recorded. The worker stops claiming until then, because each further job could be
   * one more unknown effect.
   */
  private static final int MAX_UNRECORDED_FAILURES = 5;

  /**
   * Recording a failure can take long, for example if its job is locked. After this time, the
   * failure no longer stops claims.
   */
  private static final long MAX_RECORDING_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The provider names by contract key. */
  private final Map<Long, String> providers = new ConcurrentHashMap<>();

  /**
   * The restricted providers by name, each with the time of the latest sign of a restriction. Their
   * jobs are not prefetched, and their outcomes are not buffered.
   */
  private final Map<String, Long> restrictedAt = new ConcurrentHashMap<>();

  /**
   * When a send that cannot safely be repeated has last failed, by contract key. Such a failure
   * restricts its contract for a second. {@link #restrictedAt} is not enough for that, because it
   * has no entry for a contract for which no claim has returned a provider name.
   */
  private final Map<Long, Long> failedAt = new ConcurrentHashMap<>();

  /** The failed sends that cannot safely be repeated, and that the store does not know of yet. */
  private final Map<Claim, Failure> unrecorded = new ConcurrentHashMap<>();

  private record Failure(long contractKey, long at) {}

  /**
   * The partitions under flow control in which a lease has ended since the last {@link #refresh}.
   */
  private final Set<Partition> released = ConcurrentHashMap.newKeySet();

  private final Map<Key, Long> waitUntil = new HashMap<>();

  /**
   * Identifies a wait: a contract is paused or its failures are being recorded, or a provider is
   * blocked by a limit, a hold or a circuit breaker.
   */
  private sealed interface Key {}

  private record Paused(long contractKey, long scopeKey) implements Key {}

  private record Failing(long contractKey) implements Key {}

  private record Limited(String provider, long scopeKey) implements Key {}

  /**
   * Whether a claim query has returned a provider name for the contract, which means that the
   * provider's flow control applies to the contract's jobs.
   */
  public boolean hasSeenProvider(long contractKey) {
    return providers.containsKey(contractKey);
  }

  /** Whether the contract's provider has a limit, or has recently failed or been blocked. */
  public boolean isRestricted(long contractKey) {
    return restrictedAt.containsKey(providerOf(contractKey)) || failedAt.containsKey(contractKey);
  }

  /**
   * Whether there was a sign of a restriction after the given {@link System#nanoTime}. The worker
   * passes the time at which a prefetched job was claimed, and requeues the job if its provider has
   * failed or become limited since.
   */
  public boolean wasRestrictedAfter(long contractKey, long time) {
    return restrictedAt.getOrDefault(providerOf(contractKey), time) - time > 0
        || failedAt.getOrDefault(contractKey, time) - time > 0;
  }

  /** Reacts to a provider's response before the store has recorded it. */
  public void observe(long contractKey, ProviderResponse response, long now) {
    switch (response.kind()) {
      case FAILED_UNREPEATABLE -> {
        unrecorded.put(response.claim(), new Failure(contractKey, now));
        failedAt.put(contractKey, now);
        restrict(contractKey, now);
      }
      case FAILED, THROTTLED -> restrict(contractKey, now);
      case ANSWERED, FAILED_BEFORE_SEND, NOT_STARTED, NOT_SENT -> {}
    }
  }

  /** Marks the contract's provider as restricted, if it has one. */
  void restrict(long contractKey, long now) {
    if (hasSeenProvider(contractKey)) {
      restrictedAt.merge(providerOf(contractKey), now, (old, next) -> next - old > 0 ? next : old);
    }
  }

  /**
   * Remembers a partition's provider, and whether it is restricted.
   *
   * @param sentAt {@link System#nanoTime()} before the claim query was sent
   */
  public void recordProvider(long contractKey, ClaimBatch.Allotment allotment, long sentAt) {
    String provider = allotment.provider();
    boolean isNew = provider != null && providers.put(contractKey, provider) == null;
    if (allotment.isPaused() || allotment.stopsOneScope()) {
      // A pause, or an open circuit or a hold in a single scope, does not reveal whether the
      // provider has limits for its other jobs. A provider that is already known therefore keeps
      // its status, and a new one counts as restricted as a precaution.
      if (isNew) {
        restrict(contractKey, sentAt);
      }
    } else if (allotment.isRestricted()) {
      restrict(contractKey, sentAt);
    } else {
      recordUnrestricted(contractKey, sentAt);
    }
  }

  /**
   * Notes that a claim has found no restriction. One may still apply to scopes that were not part
   * of that claim, so it ends only if there has been no sign of it for a second.
   */
  public void recordUnrestricted(long contractKey, long sentAt) {
    restrictedAt.computeIfPresent(
        providerOf(contractKey), (name, at) -> sentAt - at > RECHECK_NANOS ? null : at);
  }

  /** Returns the provider's name, or an empty string if no claim has returned one. */
  private String providerOf(long contractKey) {
    return providers.getOrDefault(contractKey, "");
  }

  /**
   * Records that an attempt in the partition has ended, and with it the attempt's lease. Returns
   * whether that may allow another claim.
   */
  public boolean release(Partition partition, Claim claim) {
    boolean hasFailed = !unrecorded.isEmpty() && unrecorded.remove(claim) != null;
    if (!hasFailed && !hasSeenProvider(partition.contractKey())) {
      return false; // no wait depends on this attempt
    }
    // Only the first release since the last refresh has to wake the thread that claims jobs.
    return released.add(partition) && (hasFailed || isRestricted(partition.contractKey()));
  }

  /** Whether a lease has ended since the last {@link #refresh}. */
  public boolean hasReleases() {
    return !released.isEmpty();
  }

  /** Whether any partition waits for a reason other than a pause. */
  public boolean isLimited() {
    return waitUntil.keySet().stream().anyMatch(key -> !(key instanceof Paused));
  }

  /** Remembers the flow control decision that a claim returned for a partition. */
  public void record(Partition partition, ClaimBatch.Allotment allotment, long now) {
    if (allotment.reason() != null) {
      long scope = allotment.allScopes() ? ALL_SCOPES : partition.scopeKey();
      long recheck =
          Math.max(
              RECHECK_NANOS,
              allotment.allScopes() ? 0 : RECHECK_NANOS_PER_SCOPE * waitUntil.size());
      Double seconds = allotment.waitSeconds();
      waitUntil.put(
          allotment.isPaused()
              ? new Paused(partition.contractKey(), scope)
              : limited(partition, scope),
          now + (seconds == null ? recheck : Math.min(recheck, (long) (seconds * 1e9))));
    }
  }

  /**
   * Removes expired waits. Also removes the waits for a provider that may have capacity again
   * because an attempt has ended.
   */
  public void refresh(long now) {
    for (Partition partition : Set.copyOf(released)) {
      released.remove(partition);
      waitUntil.remove(limited(partition, ALL_SCOPES));
      waitUntil.remove(limited(partition, partition.scopeKey()));
    }
    waitUntil.values().removeIf(until -> until - now <= 0);
    failedAt.values().removeIf(at -> now - at > RECHECK_NANOS);
    awaitUnrecordedFailures(now);
  }

  /**
   * Makes each contract wait that has at least {@link #MAX_UNRECORDED_FAILURES} unrecorded
   * failures, and ends this kind of wait for the other contracts.
   */
  private void awaitUnrecordedFailures(long now) {
    waitUntil.keySet().removeIf(Failing.class::isInstance);
    unrecorded.values().removeIf(failure -> now - failure.at > MAX_RECORDING_NANOS);
    Map<Long, Integer> counts = new HashMap<>();
    for (Failure failure : unrecorded.values()) {
      if (counts.merge(failure.contractKey, 1, Integer::sum) == MAX_UNRECORDED_FAILURES) {
        waitUntil.put(new Failing(failure.contractKey), now + RECHECK_NANOS);
      }
    }
  }

  /** Makes this worker skip a partition until a {@link System#nanoTime}, as if it were paused. */
  public void skipUntil(Partition partition, long time) {
    waitUntil.put(new Paused(partition.contractKey(), partition.scopeKey()), time);
  }

  /** Whether a claim should skip the partition. */
  public boolean isWaiting(Partition partition) {
    return !waitUntil.isEmpty()
        && (isWaiting(partition, ALL_SCOPES)
            || isWaiting(partition, partition.scopeKey())
            || waitUntil.containsKey(new Failing(partition.contractKey())));
  }

  private boolean isWaiting(Partition partition, long scope) {
    return waitUntil.containsKey(limited(partition, scope))
        || waitUntil.containsKey(new Paused(partition.contractKey(), scope));
  }

  private Limited limited(Partition partition, long scope) {
    return new Limited(providerOf(partition.contractKey()), scope);
  }

  /** Returns the time until the first wait ends, or {@link Long#MAX_VALUE} if there is none. */
  public long nanosUntilNext(long now) {
    return waitUntil.values().stream().mapToLong(until -> until - now).min().orElse(Long.MAX_VALUE);
  }
}
