package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.DISPATCH_QUEUE;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Suspended Work whose providers are asked what became of an effect. {@link ReconciliationWriter}
 * takes what they say. For one thread.
 */
public final class Reconciliations {

  private static final long BEFORE_ALL = Long.MIN_VALUE;

  private final StoreIdentity store;
  private final String[] names;
  private final String[] versions;
  private long lastScope = BEFORE_ALL;

  /**
   * Makes one that begins with the first scope.
   *
   * @param names of the contracts that have a reconciler
   * @param versions of the same contracts
   */
  public Reconciliations(StoreIdentity store, List<String> names, List<String> versions) {
    this.store = store;
    this.names = names.toArray(String[]::new);
    this.versions = versions.toArray(String[]::new);
  }

  /** Where there is something to ask about. */
  public record Due(long scopeKey, UUID workId) {}

  /**
   * Finds Work that is due to be asked about, with the dispatcher's login: a few of each scope, and
   * the scopes in turns. The next search goes on where this one ended.
   *
   * @param limit how many at most
   * @return empty when there is nothing due in any scope
   */
  public List<Due> find(Connection dispatcher, int limit) throws SQLException {
    boolean hasAllBehindIt = lastScope == BEFORE_ALL;
    while (true) {
      List<Due> due = findBehindLast(dispatcher, limit);
      boolean isAtEnd = lastScope == BEFORE_ALL;
      if (!due.isEmpty() || (isAtEnd && hasAllBehindIt)) {
        return due;
      }
      hasAllBehindIt |= isAtEnd;
    }
  }

  private List<Due> findBehindLast(Connection dispatcher, int limit) throws SQLException {
    Binds binds =
        new Binds()
            .set("names", names)
            .set("versions", versions)
            .set("after_scope", lastScope)
            .set("limit", limit);
    Rows rows = new RoundTrip().add(ReconciliationSql.FIND, binds).send(dispatcher, null).get(0);
    lastScope = BEFORE_ALL;
    if (!rows.isEmpty()) {
      Row last = rows.get(rows.size() - 1);
      if (rows.size() == limit || last.get(ReconciliationSql.NUMBER) == ReconciliationSql.SCOPES) {
        lastScope = last.get(DISPATCH_QUEUE.SCOPE_KEY);
      }
    }
    return rows.stream()
        .filter(row -> row.get(DISPATCH_QUEUE.WORK_ID) != null)
        .map(row -> new Due(row.get(DISPATCH_QUEUE.SCOPE_KEY), row.get(DISPATCH_QUEUE.WORK_ID)))
        .toList();
  }

  /**
   * Takes one of them with the runtime's login, and puts it off for all others. One round trip on a
   * connection in autocommit mode; waits for nothing.
   *
   * @return nothing when it is not due any more, or locked
   * @throws dev.handofffence.internal.jdbc.UnusableStoreException when store or epoch are not ours
   */
  public Optional<AmbiguousWork> claim(Connection runtime, Due due) throws SQLException {
    Binds binds =
        StoreSql.bind(new Binds(), store)
            .set("scope_key", due.scopeKey())
            .set("work_id", due.workId());
    List<Rows> results = new RoundTrip().add(ReconciliationSql.TAKE, binds).send(runtime, null);
    StoreCheck.require(StoreSql.store(results.get(0)), store);
    return results.get(1).stream().map(row -> new AmbiguousWork(due.workId(), row)).findAny();
  }
}
