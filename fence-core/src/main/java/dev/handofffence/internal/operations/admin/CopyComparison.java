package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.operations.query.OperatorContext.MAX_ROWS;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.store.WorkStore.Finding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;

/** Checks that each scope of a split store has one owner, and that the owner has all its jobs. */
final class CopyComparison {

  private static final int MAX_NAMED_JOBS = 20;

  /**
   * One of the two databases.
   *
   * @param name how the findings refer to it
   */
  private record Copy(String name, OperatorContext context, Map<String, ScopeState> scopes) {

    static Copy read(String name, OperatorContext context) {
      Map<String, ScopeState> scopes = new HashMap<>();
      for (ScopeView scope : context.allScopes()) {
        scopes.put(scope.scope(), scope.state());
      }
      return new Copy(name, context, scopes);
    }

    boolean owns(String scope) {
      return scopes.getOrDefault(scope, ScopeState.MOVED) != ScopeState.MOVED;
    }
  }

  private CopyComparison() {}

  static List<Finding> findings(DataSource original, DataSource copy) {
    OperatorContext one = new OperatorContext(original, false, progress -> {}, null);
    OperatorContext other = new OperatorContext(copy, false, progress -> {}, null);
    if (!one.verifyStore().storeId().equals(other.verifyStore().storeId())) {
      throw new FenceException(
          Problem.STORE_MISMATCH, "the other database is not a copy of this store");
    } else if (identity(one).equals(identity(other))) {
      throw Arguments.invalid("the copy must be another database");
    }
    Copy here = Copy.read("this database", one);
    Copy there = Copy.read("the copy", other);
    Set<String> scopes = new TreeSet<>(here.scopes.keySet());
    scopes.addAll(there.scopes.keySet());
    return scopes.stream().flatMap(scope -> compare(scope, here, there).stream()).toList();
  }

  private static List<String> identity(OperatorContext context) {
    return CatalogSql.values(context.query(CopyComparisonSql.DATABASE, new Binds()));
  }

  private static Optional<Finding> compare(String scope, Copy here, Copy there) {
    if (here.owns(scope) != there.owns(scope)) {
      return here.owns(scope)
          ? findLeftBehind(scope, there, here)
          : findLeftBehind(scope, here, there);
    }
    return Optional.of(
        here.owns(scope)
            ? new Views.Finding(
                "Both databases own scope %s, so both can send its jobs.".formatted(scope),
                "Run fence scopes mark-moved in the database that does not serve the scope.")
            : new Views.Finding(
                "Neither database owns scope %s, so its jobs do not run.".formatted(scope),
                "Unless a third database owns it, run fence scopes unmark-moved in the one that serves the scope."));
  }

  private static Optional<Finding> findLeftBehind(String scope, Copy former, Copy owner) {
    long count = 0;
    List<String> named = new ArrayList<>();
    Binds binds =
        ScopedSql.binds(scope)
            .set(ScopedSql.WORK_ID, ScopedSql.NO_WORK)
            .set(ScopedSql.ROW_LIMIT, MAX_ROWS);
    for (Rows page = readPage(former, binds); !page.isEmpty(); page = readPage(former, binds)) {
      CopyComparisonSql.JOBS.bind(binds, page);
      for (Row missing :
          owner.context.query(ScopedSql.USE_SCOPE, CopyComparisonSql.MISSING, binds)) {
        Row job = page.get(CopyComparisonSql.JOBS.indexOf(missing));
        if (count++ < MAX_NAMED_JOBS) {
          named.add(job.get(WORK.CONTRACT_NAME) + " " + job.get(WORK.IDEMPOTENCY_KEY));
        }
      }
      binds.set(ScopedSql.WORK_ID, page.get(page.size() - 1).get(WORK.WORK_ID));
    }
    if (count == 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Views.Finding(
            "In scope %s, %s lacks jobs or changes that were made in %s (%d): %s%s"
                .formatted(
                    scope,
                    owner.name,
                    former.name,
                    count,
                    String.join(", ", named),
                    count > named.size() ? ", ..." : "."),
            "Do not start the owner's workers or erase the scope. Copy the database again, now that the scope is marked."));
  }

  private static Rows readPage(Copy copy, Binds binds) {
    return copy.context.query(ScopedSql.USE_SCOPE, CopyComparisonSql.PAGE, binds);
  }
}
