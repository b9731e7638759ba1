package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * An immutable record of a detected failover or restore. Methods may be added to this interface in
 * any release.
 */
public interface FailoverView {
  /** {@return the sequence number within the store, starting at 1} */
  int id();

  /** {@return when the failover was detected, by the database clock} */
  Instant detectedAt();

  /** {@return what was detected} */
  Kind kind();

  /**
   * {@return whether the failover is treated as having lost no data} The basis for this is
   * synchronous replication, a planned switchover or an operator's confirmation.
   */
  boolean lossless();

  /** {@return when the failover was acknowledged, or empty while it needs an operator} */
  Optional<Instant> acknowledgedAt();

  /** {@return the operator who acknowledged the failover, if any} */
  Optional<String> actor();

  /**
   * {@return the operator's reason for acknowledging the failover, or why no acknowledgment was
   * needed}
   */
  Optional<String> reason();

  /** The kind of failover or restore. */
  enum Kind {
    /** A streaming standby was promoted. */
    PROMOTION,
    /**
     * The WAL timeline changed because of a point-in-time recovery. This kind is also reported for
     * a promotion that cannot be distinguished from such a recovery.
     */
    RECOVERY,
    /** The store was copied, for example by a dump, logical replication or {@code pg_upgrade}. */
    COPY,
    /** The sentinel shows that the server crashed or was started from a snapshot. */
    RESTART
  }
}
