package dev.handofffence.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.ScopedRows;
import dev.handofffence.fixture.TestRole;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that row-level security isolates scopes in every table that has a {@code scope_key} column.
 * A transaction may access only the scopes that it lists in the {@code durable.scopes} setting.
 *
 * <p>Besides the runtime and operator roles, the tests use a role with all table privileges. If
 * that role is denied access, the cause cannot be a missing grant.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RowLevelSecurityTest {

  private static final String REFUSED = "refused";
  private static final String NO_ROWS = "0 rows";

  /**
   * The SQLSTATEs that count as denied access: 42501 (insufficient privilege) and 55000 (a trigger
   * rejected a change to an append-only table).
   */
  private static final List<String> REFUSALS = List.of("42501", "55000");

  private final DurableDatabase database = DurableDatabase.create();
  private final String ownKey = key("mine");
  private final String otherKey = key("other");
  private final TestRole allPrivilegesRole = TestRole.create(database, "");
  private List<Connection> roles = List.of();
  private Connection owner;
  private Connection runtime;
  private Connection allPrivileges;

  @BeforeAll
  void setUp() throws SQLException {
    database.execute(
        "GRANT USAGE ON SCHEMA durable TO %1$s; GRANT ALL ON ALL TABLES IN SCHEMA durable TO %1$s; GRANT ALL ON ALL FUNCTIONS IN SCHEMA durable TO %1$s"
            .formatted(allPrivilegesRole.name()));
    ScopedRows.insert(database, "mine");
    ScopedRows.insert(database, "other");
    owner = open(database.owner());
    runtime = open(database.runtime());
    allPrivileges = open(allPrivilegesRole.connections());
    roles = List.of(runtime, open(database.operator()), allPrivileges);
  }

  @AfterAll
  void close() throws SQLException {
    owner.close();
    for (Connection role : roles) {
      role.close();
    }
    allPrivilegesRole.close();
    database.close();
  }

  static Stream<String> tables() {
    try (DurableDatabase fresh = DurableDatabase.create()) {
      return ScopedRows.tables(fresh).stream();
    }
  }

  /**
   * Checks that a transaction can read the rows of a scope listed in {@code durable.scopes}. This
   * also shows that the table has test data, without which the other tests would prove nothing. If
   * this test fails for a new table, make {@link ScopedRows} insert a sample row into that table.
   */
  @ParameterizedTest
  @MethodSource("tables")
  void ownScope_isVisible(String table) throws SQLException {
    assertThat(run(allPrivileges, ownKey, "SELECT * FROM durable." + table))
        .isNotEqualTo(NO_ROWS)
        .isNotEqualTo(REFUSED);
  }

  @ParameterizedTest
  @MethodSource("tables")
  void otherScope_cannotBeReadOrWritten(String table) throws SQLException {
    assertInaccessible(table, ownKey);
  }

  @ParameterizedTest
  @MethodSource("tables")
  void transactionWithSeveralScopes_cannotAccessUnlistedScopes(String table) throws SQLException {
    assertInaccessible(table, ownKey + "," + key("others") + ",0");
  }

  @Test
  void transactionWithSeveralScopes_readsTheListedScopes() throws SQLException {
    assertThat(run(runtime, ownKey + "," + otherKey, "SELECT * FROM durable.work"))
        .isEqualTo("2 rows");
    assertThat(run(runtime, otherKey, "SELECT * FROM durable.work")).isEqualTo("1 rows");
  }

  @ParameterizedTest
  @MethodSource("tables")
  void noScope_seesAndWritesNothing(String table) throws SQLException {
    assertInaccessible(table, "");
  }

  @ParameterizedTest
  @MethodSource("tables")
  void row_cannotBeMovedToAnotherScope(String table) throws SQLException {
    for (Connection role : roles) {
      assertThat(
              run(
                  role,
                  ownKey,
                  "UPDATE durable.%s SET scope_key = %s WHERE scope_key = %s"
                      .formatted(table, otherKey, ownKey)))
          .as(table)
          .isEqualTo(REFUSED);
    }
  }

  @ParameterizedTest
  @MethodSource("tables")
  void turningRowSecurityOff_causesAnError(String table) throws SQLException {
    try (Connection connection = allPrivilegesRole.connections().getConnection();
        var statement = connection.createStatement()) {
      statement.execute("SET row_security = off");
      assertThat(outcome(connection, "SELECT * FROM durable." + table)).isEqualTo(REFUSED);
    }
  }

  @ParameterizedTest
  @MethodSource("tables")
  void owner_readsAllScopesAsPgDumpRequires(String table) throws SQLException {
    assertThat(run(owner, "", "SELECT DISTINCT scope_key FROM durable." + table))
        .isEqualTo("2 rows");
  }

  @Test
  void everyTable_isScopedOrExplicitlyGlobal() {
    assertThat(
            database.queryValue(
                """
                SELECT string_agg(c.relname, ' ' ORDER BY c.relname) FROM pg_class c
                WHERE c.relnamespace = 'durable'::regnamespace AND c.relkind = 'r'
                  AND NOT EXISTS (SELECT FROM pg_attribute a
                                  WHERE a.attrelid = c.oid AND a.attname = 'scope_key')
                """))
        .isEqualTo(
            "attempt_rollup backlog_sample callback clock_advance contract durable_schema_history epoch failover failover_answer"
                + " home last_purge provider provider_contract reconciler server server_start shared_count store worker worker_commit");
  }

  /**
   * Asserts that the rows of the scope "other" can be neither read nor written while {@code
   * durable.scopes} lists the given scope keys.
   */
  private void assertInaccessible(String table, String scopes) throws SQLException {
    String before = ScopedRows.contents(database, table);
    for (Connection role : roles) {
      for (String command : commandsOn(table)) {
        assertThat(run(role, scopes, command))
            .as("%s with scopes '%s'", command, scopes)
            .isIn(NO_ROWS, REFUSED);
      }
      assertThat(run(role, scopes, insertOf(table))).as("INSERT").isEqualTo(REFUSED);
    }
    assertThat(ScopedRows.contents(database, table)).isEqualTo(before);
  }

  private static Connection open(DataSource source) throws SQLException {
    Connection connection = source.getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  private List<String> commandsOn(String table) {
    String other = "durable." + table + " %s WHERE scope_key = " + otherKey;
    return List.of(
        "SELECT * FROM " + other.formatted(""),
        "SELECT * FROM " + other.formatted("") + " FOR UPDATE",
        "UPDATE " + other.formatted("SET scope_key = scope_key"),
        "UPDATE " + other.formatted("SET scope_key = " + ownKey),
        "DELETE FROM " + other.formatted(""));
  }

  private String insertOf(String table) {
    return "INSERT INTO durable.%1$s OVERRIDING SYSTEM VALUE SELECT * FROM json_populate_record(NULL::durable.%1$s, '%2$s')"
        .formatted(table, ScopedRows.oneAsJson(database, table, "other"));
  }

  /** Runs a command with {@code durable.scopes} set to the given scopes. */
  private static String run(Connection role, String scopes, String command) throws SQLException {
    try (var bind = role.prepareStatement("SELECT set_config('durable.scopes', ?, true)")) {
      bind.setString(1, scopes.isEmpty() ? "" : "{" + scopes + "}");
      bind.execute();
      return outcome(role, command);
    } finally {
      role.rollback();
    }
  }

  private String key(String scope) {
    return database.queryValue("SELECT durable.scope_key('" + scope + "')");
  }

  /**
   * Runs a command and returns its row count, such as "2 rows". Returns {@link #REFUSED} if access
   * was denied. Any other error fails the test.
   */
  private static String outcome(Connection connection, String command) throws SQLException {
    try (var statement = connection.createStatement()) {
      if (!statement.execute(command)) {
        return statement.getUpdateCount() + " rows";
      }
      int rows = 0;
      while (statement.getResultSet().next()) {
        rows++;
      }
      return rows + " rows";
    } catch (SQLException e) {
      if (REFUSALS.contains(e.getSQLState())) {
        return REFUSED;
      }
      throw e;
    }
  }
}
