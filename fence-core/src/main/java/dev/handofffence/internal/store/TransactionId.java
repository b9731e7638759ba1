package dev.handofffence.internal.store;

import java.util.Objects;
import java.util.UUID;

/**
 * Identity of the transaction of one handoff, with which a commit of unknown outcome can be
 * resolved (protocol section 6).
 *
 * <p>After a crash PostgreSQL can give the id of a lost transaction to another one. So the permit
 * that the handoff has locked belongs to it: the row names its last locker, and that is lost with
 * the transaction.
 *
 * @param store the store and epoch in which the transaction ran
 * @param value PostgreSQL's 64-bit transaction id ({@code pg_current_xact_id})
 * @param scope scope of the Work whose permit the transaction has locked
 * @param workId that Work
 * @param leaseGeneration lease generation of the permit
 * @param lastLocker what the locked permit row names as its last locker ({@code xmax})
 */
public record TransactionId(
    StoreIdentity store,
    long value,
    String scope,
    UUID workId,
    int leaseGeneration,
    long lastLocker) {
  /**
   * Checks the values.
   *
   * @param store the store and epoch in which the transaction ran
   * @param value PostgreSQL's 64-bit transaction id ({@code pg_current_xact_id})
   * @param scope scope of the Work whose permit the transaction has locked
   * @param workId that Work
   * @param leaseGeneration lease generation of the permit
   * @param lastLocker what the locked permit row names as its last locker ({@code xmax})
   */
  public TransactionId {
    Objects.requireNonNull(store, "store");
    Objects.requireNonNull(scope, "scope");
    Objects.requireNonNull(workId, "workId");
  }
}
