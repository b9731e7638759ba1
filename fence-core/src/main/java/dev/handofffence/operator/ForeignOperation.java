package dev.handofffence.operator;

import dev.handofffence.Amount;
import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A conflict without a job: evidence that matches no job (protocol section 5). It comes from a
 * settlement report, a webhook, or an attempt whose job a failover has lost. If the job appears
 * later, the evidence counts for it, whether or not it was acknowledged.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the values that may identify a
 * customer.
 */
@Provisional
public interface ForeignOperation {
  /** {@return the ID of this piece of evidence} */
  UUID id();

  /** {@return who reported it: {@code settlement}, {@code application} or {@code lost_attempt}} */
  String source();

  /** {@return the provider's ID of the operation; empty only if a lost attempt has named none} */
  Optional<String> reference();

  /** {@return the provider's reason if the operation was rejected or reversed} */
  Optional<String> rejectionCode();

  /**
   * {@return the amount that a settlement report has booked} It is application data, and empty if
   * the operator lacks the store's keys.
   */
  Optional<Amount> amount();

  /** {@return the provider key, if it was reported} */
  Optional<UUID> providerKey();

  /** {@return the scope, or empty for a settlement report that covered all scopes} */
  Optional<String> scope();

  /** {@return the name of the contract, or the names that a settlement report covered, sorted} */
  List<String> contracts();

  /** {@return when the operation was first reported, by the database clock} */
  Instant recordedAt();

  /** {@return the ID of its group among the {@code ConflictGroups} of the operator's tools} */
  String group();
}
