package dev.handofffence.store;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.time.Duration;
import java.util.Map;

/**
 * Specifies what {@link WorkStore#purge} keeps. Ages are measured by the database clock.
 *
 * <p>A job's key is kept at least as long as the job's payload, result and history. Once the key is
 * removed, enqueueing it again creates a new job with a new effect, so retain keys for as long as
 * any client might repeat a request.
 *
 * <p>Immutable, and compared by value.
 */
public sealed interface RetentionPolicy permits DefaultRetentionPolicy {

  /** The minimum retention for jobs: one hour, so that late outcomes can still be recorded. */
  Duration MIN_WORK_TTL = Duration.ofHours(1);

  /** The minimum retention for keys: seven days, because clients may retry days after an outage. */
  Duration MIN_KEY_TTL = Duration.ofDays(7);

  /** The maximum retention: 36,500 days. */
  Duration MAX_TTL = Duration.ofDays(36_500);

  /**
   * {@return a policy that purges finished jobs, and keeps their keys for {@link #MAX_TTL}} A
   * repeated request thus stays a duplicate.
   *
   * @param work as for {@link #of(Duration, Duration)}
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the duration is out of range
   */
  static RetentionPolicy of(Duration work) {
    return of(work, MAX_TTL);
  }

  /**
   * {@return a policy that purges finished jobs, and later removes their keys}
   *
   * @param work how long a finished job is kept after its last history entry; at least one hour. A
   *     worker's record is kept for the same time after its last heartbeat
   * @param keys how long a job's key is kept after the job finishes; at least seven days, and
   *     longer than {@code work}
   * @throws FenceException {@link Problem#INVALID_REQUEST} if a duration is too short or exceeds
   *     {@link #MAX_TTL}
   */
  static RetentionPolicy of(Duration work, Duration keys) {
    return new DefaultRetentionPolicy(work, keys, Map.of());
  }

  /**
   * Gives one contract its own durations. The records of operator commands are not purged by
   * contract. They are kept for the longest {@link #keys()} of this policy and those of its
   * contracts.
   *
   * @param contract the contract name. If the store does not know it, the name may be misspelled. A
   *     purge then logs a warning, and keeps the jobs of all contracts without their own policy at
   *     least as long as {@code policy} would
   * @param policy the policy for all versions of that contract
   * @return a copy of this policy
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the name is invalid, or the policy
   *     has contracts of its own; also if the contract already has another policy
   */
  @CheckReturnValue
  RetentionPolicy forContract(String contract, RetentionPolicy policy);

  /**
   * {@return how long a finished job is kept after its last history entry; at least one hour} A
   * worker's record is kept for the same time after its last heartbeat.
   */
  Duration work();

  /**
   * {@return how long a job's key is kept after the job finishes; at least seven days, and longer
   * than {@link #work()}}
   */
  Duration keys();

  /** {@return the policies that replace this one for individual contracts, by contract name} */
  Map<String, RetentionPolicy> contracts();
}
