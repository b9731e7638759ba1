package dev.handofffence.internal.operator;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ActiveStore;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.operator.WorkFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * The settings and database access that all operator calls share.
 *
 * @param listener receives the running total after each batch of a bulk command
 */
record OperatorContext(DataSource dataSource, boolean dryRun, Consumer<CommandResult> listener) {

  static final int MAX_ROWS = 1_000;

  /** Limited because row-level security compares each row with every scope in the batch. */
  private static final int SCOPES_PER_QUERY = 100;

  /** Returns the store identity, or throws if the schema is incompatible. */
  StoreIdentity store() {
    return ActiveStore.find(dataSource, null, null);
  }

  /** Fills in the default actor and command ID. */
  AuditInfo complete(AuditInfo audit) {
    return audit
        .actor(audit.actor().orElseGet(this::currentRole))
        .commandId(audit.commandId().orElseGet(() -> UUID.randomUUID().toString()));
  }

  private String currentRole() {
    return AutocommitConnection.withAnyIsolation(
        dataSource,
        "Reading the current role",
        connection -> connection.getMetaData().getUserName());
  }

  /** Runs a command's transaction. A dry run rolls it back. */
  <T> T transaction(String operation, SqlFunction<T> command) {
    return LockTimeouts.translate(
        () ->
            dryRun
                ? OwnTransaction.dryRun(dataSource, operation, command)
                : OwnTransaction.run(dataSource, operation, command));
  }

  List<ScopeView> allScopes() {
    List<ScopeView> all = new ArrayList<>();
    String after = "";
    List<ScopeView> page;
    do {
      Binds binds = new Binds().set(ScopeListSql.AFTER, after).set(ScopeListSql.LIMIT, MAX_ROWS);
      page = query(ScopeListSql.LIST, binds).of(ScopeListSql.PAGE).map(ScopeListSql::view);
      all.addAll(page);
      after = page.isEmpty() ? after : page.get(page.size() - 1).scope();
    } while (page.size() == MAX_ROWS);
    return all;
  }

  List<Long[]> scopeKeyBatches(WorkFilter filter) {
    List<Long> keys =
        filter.scope().isPresent()
            ? List.of(ScopeKey.of(filter.scope().get()))
            : allScopes().stream().map(view -> ScopeKey.of(view.scope())).toList();
    List<Long[]> batches = new ArrayList<>();
    for (int from = 0; from < keys.size(); from += SCOPES_PER_QUERY) {
      batches.add(
          keys.subList(from, Math.min(from + SCOPES_PER_QUERY, keys.size())).toArray(Long[]::new));
    }
    return batches;
  }

  Results query(Script script, Binds binds) {
    return AutocommitConnection.withAnyIsolation(
        dataSource,
        "An operator query",
        connection -> RoundTrip.execute(connection, script, binds));
  }

  Rows query(Statement query, Binds binds) {
    return query(Script.of(query), binds).of(query);
  }

  /** Runs a query once for each batch of scopes and returns all rows. */
  Stream<Row> queryAllScopes(Statement query) {
    store();
    Script script = Script.of(SearchSql.PREAMBLE, query);
    return scopeKeyBatches(WorkFilter.all()).stream()
        .flatMap(
            scopes ->
                query(script, new Binds().set(SearchSql.SCOPE_KEYS, scopes)).of(query).stream());
  }
}
