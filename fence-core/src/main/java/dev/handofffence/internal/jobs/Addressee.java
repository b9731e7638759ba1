package dev.handofffence.internal.jobs;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.lifecycle.Job;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Names the job that a fact is about, as a webhook does: by its provider key or by the reference of
 * its operation, and not by its ID (protocol section 5).
 *
 * @param providerKey null if only the reference names the job
 */
public record Addressee(
    long scopeKey, String contract, @Nullable UUID providerKey, @Nullable String reference) {

  /**
   * Finds, locks and reads the job, together with any unmatched facts about the reference. The
   * transaction must hold the shared epoch lock, have checked for a failover, and have made the
   * scope visible (see {@link Jobs}).
   *
   * @throws FenceException {@code SEVERAL_JOBS_MATCH} if several jobs have the reference
   */
  public Optional<Job> lock(Connection transaction) throws SQLException {
    List<UUID> ids = MatchSql.find(transaction, scopeKey, contract, providerKey, reference);
    if (ids.size() > 1) {
      throw new FenceException(
          Problem.SEVERAL_JOBS_MATCH, "several jobs have this reference; pass the provider key");
    }
    return ids.isEmpty()
        ? Optional.empty()
        : Jobs.lock(transaction, JobKey.of(scopeKey, ids.get(0)).naming(reference));
  }

  /**
   * Keeps a fact whose job was not found, in case the job appears. Idempotent.
   *
   * @param resultFormat the format of the fact's result
   */
  public void keep(Connection transaction, Fact fact, String resultFormat) throws SQLException {
    MatchSql.keep(
        transaction,
        List.of(new MatchSql.Unmatched(scopeKey, contract, providerKey, fact, resultFormat)));
  }

  /** Whether the provider key can take another operation, although its job was not found. */
  public boolean hasRoomFor(Connection transaction, Fact fact) throws SQLException {
    var unmatched = new MatchSql.Unmatched(scopeKey, contract, providerKey, fact, "");
    return providerKey == null || !MatchSql.withinLimit(transaction, List.of(unmatched)).isEmpty();
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "Addressee[" + contract + "]";
  }
}
