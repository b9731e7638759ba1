package dev.handofffence.internal.claim;

import static dev.handofffence.generated.Tables.CONTRACT;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A thread-safe cache of the immutable rows of {@code durable.contract}. */
public final class ContractTable {

  private final Map<Long, ContractRow> rows = new ConcurrentHashMap<>();

  /** Returns a cached contract, or null if it has not been read. */
  public @Nullable ContractRow find(long key) {
    return rows.get(key);
  }

  /** Returns a contract that has been read, for example by the poll that found its jobs. */
  public ContractRow get(long key) {
    return Objects.requireNonNull(rows.get(key));
  }

  /** Returns the backlog of a partition whose contract has been read. */
  public Backlog backlogOf(Partition partition) {
    return new Backlog(get(partition.contractKey()).name(), partition.scopeKey());
  }

  /**
   * Reads the contracts that are not cached yet. Works with any of the library's database roles.
   */
  public void read(Connection connection, Collection<Long> keys) throws SQLException {
    long[] unknown =
        keys.stream().mapToLong(Long::longValue).filter(key -> !rows.containsKey(key)).toArray();
    if (unknown.length > 0) {
      Binds binds = new Binds().set(ContractSql.KEYS, unknown);
      for (Row row : RoundTrip.query(connection, ContractSql.READ, binds)) {
        ContractRow contract = contract(row);
        rows.put(contract.key(), contract);
      }
    }
  }

  private static ContractRow contract(Row row) {
    return new ContractRow(
        row.get(CONTRACT.CONTRACT_KEY),
        row.get(CONTRACT.NAME),
        row.get(CONTRACT.VERSION),
        row.get(CONTRACT.PAYLOAD_FORMAT),
        row.get(CONTRACT.RESULT_FORMAT),
        row.get(CONTRACT.LEASE_DURATION));
  }
}
