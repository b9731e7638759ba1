package dev.handofffence.internal.store;

import java.util.UUID;

/**
 * Identifies a handoff transaction, so that an ambiguous commit can be resolved (protocol section
 * 6).
 *
 * <p>After a crash, PostgreSQL can reuse the id of a lost transaction. The locked permit tells the
 * two apart, because its {@code xmax} is lost together with the transaction.
 *
 * @param value the 64-bit transaction id ({@code pg_current_xact_id})
 * @param lastLocker the {@code xmax} of the permit row while the handoff held its lock
 */
public record TransactionId(
    StoreIdentity store,
    long value,
    String scope,
    UUID workId,
    int leaseGeneration,
    long lastLocker) {

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "TransactionId[value=" + value + ", workId=" + workId + "]";
  }
}
