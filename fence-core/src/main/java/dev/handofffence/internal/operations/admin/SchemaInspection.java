package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.STORE;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.Durable;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.jdbc.DataNodeSql;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.store.WorkStore.Diagnosis;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.Table;

/**
 * The result of comparing the deployed schema with the one this library was built for.
 *
 * @param store the row of {@code durable.store}, if it is readable
 * @param problem why the schema is unusable; empty if it is usable
 * @param details the objects that are missing or were altered
 * @param isRowMissing whether {@code durable.store} is empty, because the schema was copied without
 *     its rows. That needs a different repair than an altered schema
 */
record SchemaInspection(
    Optional<StoreRecord> store,
    Optional<Problem> problem,
    List<String> details,
    boolean isRowMissing) {

  /**
   * The tables and views that only the schema's own functions and views refer to. No Java code
   * needs them, so they may be missing from a newer schema.
   */
  static final Set<String> USED_INDIRECTLY =
      Set.of(
          "clock_advance",
          "home",
          "ordering",
          "pending_callback",
          "pending_unblock",
          "provider",
          "shared_count");

  private static final String ROW_MISSING = "store: the row is missing";

  static SchemaInspection of(DataSource owner) {
    return OwnerConnection.with(owner, "Inspecting the schema", SchemaInspection::of);
  }

  static SchemaInspection of(Connection connection) throws SQLException {
    if (DataNodeSql.isDataNode(connection)) {
      return unreadable(Problem.CITUS_DATA_NODE, List.of());
    }
    Set<String> columns =
        Set.copyOf(CatalogSql.values(RoundTrip.query(connection, CatalogSql.COLUMNS)));
    if (tables().noneMatch(table -> hasTable(columns, table))) {
      return unreadable(Problem.SCHEMA_MISSING, List.of());
    }
    List<String> details = new ArrayList<>();
    if (missing(columns, STORE).findAny().isPresent()) {
      tables().flatMap(table -> missing(columns, table)).forEach(details::add);
      return unreadable(Problem.SCHEMA_INCONSISTENT, details);
    }
    StoreRecord store = StoreSql.store(RoundTrip.query(connection, StoreSql.READ));
    if (store == null) {
      return new SchemaInspection(
          Optional.empty(), Optional.of(Problem.SCHEMA_INCONSISTENT), List.of(ROW_MISSING), true);
    }
    boolean isNewer = store.getSchemaVersion() > StoreCheck.SCHEMA_VERSION;
    tables()
        .filter(table -> !(isNewer && USED_INDIRECTLY.contains(table.getName())))
        .flatMap(table -> missing(columns, table))
        .forEach(details::add);
    details.addAll(CatalogSql.values(RoundTrip.query(connection, CatalogSql.DISABLED_PROTECTIONS)));
    // A view without security_invoker bypasses row-level security, and some views do so on purpose.
    // If a newer release has added a view, this library cannot know whether it is one of those. In
    // a newer schema, it therefore checks only the views that it knows.
    CatalogSql.values(RoundTrip.query(connection, CatalogSql.VIEWS_WITHOUT_INVOKER)).stream()
        .filter(view -> !isNewer || tables().anyMatch(table -> table.getName().equals(view)))
        .forEach(view -> details.add(view + ": security_invoker is off"));
    // A version mismatch takes precedence, because it explains missing objects.
    Optional<Problem> problem = StoreCheck.schemaProblem(store);
    if (problem.equals(Optional.of(Problem.SCHEMA_TOO_OLD))) {
      details.clear(); // the migrations add what is missing
    } else if (problem.isEmpty() && !details.isEmpty()) {
      problem = Optional.of(Problem.SCHEMA_INCONSISTENT);
    }
    return new SchemaInspection(Optional.of(store), problem, details, false);
  }

  /** Returns the store row, or throws if the schema is missing, incompatible or altered. */
  StoreRecord requireUsable() {
    if (isRowMissing) {
      throw StoreCheck.missingRow();
    } else if (problem.isPresent()) {
      throw new FenceException(
          problem.get(), details.isEmpty() ? null : String.join("; ", details));
    }
    return store.orElseThrow();
  }

  List<Diagnosis> diagnoses() {
    if (isRowMissing) {
      return List.of(
          new Views.Diagnosis(Problem.SCHEMA_INCONSISTENT.message(), StoreCheck.MISSING_ROW_FIX),
          new Views.Diagnosis(ROW_MISSING, StoreCheck.MISSING_ROW_FIX));
    }
    return Stream.concat(
            problem.stream()
                .<Diagnosis>map(found -> new Views.Diagnosis(found.message(), found.fix())),
            details.stream()
                .<Diagnosis>map(
                    detail -> new Views.Diagnosis(detail, Problem.SCHEMA_INCONSISTENT.fix())))
        .toList();
  }

  private static SchemaInspection unreadable(Problem problem, List<String> details) {
    return new SchemaInspection(Optional.empty(), Optional.of(problem), details, false);
  }

  private static Stream<String> missing(Set<String> columns, Table<?> table) {
    if (!hasTable(columns, table)) {
      String kind = table.getTableType().isView() ? "view" : "table";
      return Stream.of(table.getName() + ": the " + kind + " is missing");
    }
    return Arrays.stream(table.fields())
        .filter(field -> !columns.contains(table.getName() + "." + field.getName()))
        .map(field -> table.getName() + ": column " + field.getName() + " is missing");
  }

  private static boolean hasTable(Set<String> columns, Table<?> table) {
    return columns.stream().anyMatch(column -> column.startsWith(table.getName() + "."));
  }

  /**
   * Returns the expected tables and views. jOOQ also lists table-valued functions, which are
   * skipped.
   */
  private static Stream<Table<?>> tables() {
    return Durable.DURABLE.getTables().stream()
        .filter(table -> table.getTableType().isTable() || table.getTableType().isView());
  }
}
