package dev.handofffence.schema;

import static dev.handofffence.fixture.DurableDatabase.DISPATCHER;
import static dev.handofffence.fixture.DurableDatabase.OPERATOR;
import static dev.handofffence.fixture.DurableDatabase.RETENTION;
import static dev.handofffence.fixture.DurableDatabase.RUNTIME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.ScopedRows;
import dev.handofffence.fixture.SqlProbe;
import dev.handofffence.fixture.TestRole;
import dev.handofffence.store.WorkStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests what SECURITY.md says that each database role cannot do. The tables, views, columns and
 * functions come from the catalog, and the tests list only the exceptions. If a new grant fails one
 * of them, check it against the promise before you add it to that list.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ThreatModelTest {

  /** The SQLSTATEs of a missing privilege or a policy, and of a trigger that protects history. */
  private static final Set<String> REFUSALS = Set.of("42501", "55000");

  /** Row-level security does not stop an attacker, who can name any scope. */
  private static final String ALL_SCOPES =
      "SELECT set_config('durable.scopes', format('{0,%s}', durable.scope_key('mine')), true)";

  /** The tables that hold only the current state of jobs, schedules and workers. */
  private static final List<String> CURRENT_STATE =
      words("completion_event dispatch ordering pending_unblock schedule worker_commit");

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  /**
   * Besides a row in each table, adds an attempt's report, and payments without a job that are open
   * and acknowledged. The job has a dispute, but no reversal.
   */
  @BeforeAll
  void insertRows() {
    ScopedRows.insert(database, "mine");
    database.execute(
        """
        UPDATE durable.permit SET (state, report, revision, code, reference, result, ended_at, resolved_at)
          = ('applied', 'applied', 2, 'c', 'op_1', 'r', now(), now());
        INSERT INTO durable.conflict (scope_key, work_id, entry, kind)
          SELECT scope_key, work_id, 1, 'rejected_effect' FROM durable.work;
        INSERT INTO durable.unmatched_outcome
            (scope_key, lease_generation, kind, contracts, result_format, source, reference, provider_key, acknowledged_at)
          VALUES (0, 0, 'applied', 'c', 'none', 'settlement', 'op_2', NULL, NULL),
                 (0, 0, 'applied', 'c', 'none', 'settlement', 'op_3', gen_random_uuid(), now()),
                 (0, 0, 'applied', 'another', 'none', 'settlement', 'op_1', NULL, NULL)
        """);
  }

  @Test
  void testedPromises_areThoseOfTheSecurityPolicy() throws IOException {
    assertThat(
            Files.readAllLines(Path.of("../SECURITY.md")).stream()
                .filter(line -> line.matches("\\| \\w+ role \\|.*"))
                .map(line -> line.replaceAll("\\| (\\w+) role \\|.*\\| (.*) \\|", "$1: $2")))
        .containsExactly(
            "Dispatcher: Read application data, or change anything",
            "Viewer: Change a job",
            "Runtime: Change a report, close or hide any other conflict, delete history, or act as an operator",
            "Operator: Alter the record of a command, or choose its time or login",
            "Retention: Read application data, or hide a recent command");
  }

  @Test
  void dispatcherRole_changesNothing() {
    assertThat(writableRelations(DISPATCHER)).isEmpty();
    assertThat(writingFunctions(DISPATCHER)).isEmpty();
  }

  @Test
  void viewerRole_changesNoJob() {
    try (TestRole viewer = TestRole.create(database, "")) {
      WorkStore.of(database.owner()).roles(DurableDatabase.ROLES.viewer(viewer.name())).deploy();

      assertThat(columnsWith("SELECT", viewer.name())).contains("work.payload");
      assertThat(writableRelations(viewer.name())).isEmpty();
      // It stores the counts that processes share.
      assertThat(writingFunctions(viewer.name())).containsExactly("recent_counts");
    }
  }

  /** A column of any type but a number, a time, a flag, an ID or an enum could hold such data. */
  @ParameterizedTest
  @ValueSource(strings = {DISPATCHER, RETENTION})
  void role_readsNoApplicationData(String role) {
    List<String> readable =
        columns(
            """
            has_column_privilege('%s', c.oid, a.attnum, 'SELECT')
              AND t.typcategory NOT IN ('N', 'D', 'T', 'B', 'E') AND t.typname <> 'uuid'
            """
                .formatted(role));

    assertThat(readable)
        .isNotEmpty()
        .isSubsetOf(
            words(
                """
                contract.name contract.payload_format contract.result_format contract.version
                schedule_queue.contract_name schedule_queue.contract_version schedule_queue.declared_names
                service_grant.columns service_grant.object service_grant.privilege service_grant.service
                store.digest_key_id
                """));
  }

  @Test
  void runtimeRole_deletesNeitherHistoryNorAConflict() {
    assertThat(deletableRelations(RUNTIME)).isEqualTo(CURRENT_STATE);
  }

  @Test
  void runtimeRole_changesNoReport() {
    List<String> changeable =
        columnsWith("UPDATE", RUNTIME).stream()
            .filter(column -> !CURRENT_STATE.contains(tableOf(column)))
            // The state of a job, its latest exceptions, and what workers declare.
            .filter(column -> !words("work attempt_error route worker").contains(tableOf(column)))
            .filter(column -> canUpdate(RUNTIME, column))
            .toList();

    // The three columns of a permit are conclusions from all facts of its job.
    assertThat(changeable)
        .isEqualTo(
            words("permit.resolved_at permit.result permit.state unmatched_outcome.check_at"));
  }

  /**
   * A conflict is stored once, and the lists end in the year 9999. A copy that was entered earlier
   * with a later time would hide it.
   */
  @Test
  void runtimeRole_choosesNoTimeOfAConflict() {
    List<String> times =
        columns(
            """
            t.typname = 'timestamptz' AND EXISTS (
              SELECT FROM information_schema.view_column_usage u
              WHERE u.view_schema = 'durable' AND u.view_name LIKE 'open\\_%'
                AND (u.table_name, u.column_name) = (c.relname, a.attname))
            """);

    assertThat(times).contains("conflict.recorded_at", "unmatched_outcome.recorded_at");
    assertThat(columnsWith("INSERT", RUNTIME)).doesNotContainAnyElementsOf(times);
    assertThat(columnsWith("UPDATE", RUNTIME)).doesNotContainAnyElementsOf(times);
  }

  @Test
  void runtimeRole_writesNothingInAnOperatorsName() {
    List<String> authors =
        columns(
            """
            c.relkind = 'r' AND t.typname = 'text'
              AND (a.attname IN ('actor', 'login', 'source') OR a.attname LIKE '%\\_by')
            """);
    List<String> insertable = columnsWith("INSERT", RUNTIME);

    assertThat(authors).contains("pause.actor", "outcome.source", "scope.disabled_by");
    assertThat(columnsWith("UPDATE", RUNTIME)).doesNotContainAnyElementsOf(authors);
    assertThat(authors.stream().filter(insertable::contains))
        .filteredOn(author -> !REFUSALS.contains(insertCopy(author, insertable)))
        .containsExactly("attempt_error.source"); // whether an attempt or a callback has failed
  }

  @ParameterizedTest
  @ValueSource(strings = {OPERATOR, RUNTIME})
  void role_neitherAltersACommandNorChoosesItsTimeOrLogin(String role) {
    List<String> records =
        columns("c.relkind = 'r' AND a.attname = 'login'").stream()
            .map(ThreatModelTest::tableOf)
            .toList();
    List<String> timesAndLogins = columns("t.typname = 'timestamptz' OR a.attname = 'login'");

    assertThat(records).contains("operator_command", "epoch");
    assertThat(deletableRelations(role)).doesNotContainAnyElementsOf(records);
    assertThat(columnsWith("UPDATE", role)).noneMatch(column -> records.contains(tableOf(column)));
    assertThat(columnsWith("INSERT", role))
        .filteredOn(column -> records.contains(tableOf(column)))
        .doesNotContainAnyElementsOf(timesAndLogins);
  }

  /** The role changes rows only through functions, which are called with their shortest periods. */
  @Test
  void retentionRole_hidesNoRecentCommand() {
    String start = "'00000000-0000-0000-0000-000000000000'";
    List<String> calls =
        List.of(
            "record_purge('policy')",
            "remove_finished_work(3600, 'c', %s, 100)".formatted(start),
            "erase_work('mine', 'c', 'k', 'a', 'r')",
            "remove_expired_keys(604800, 'c', %s, 100)".formatted(start),
            "erase_scope('mine', %s, 'a', 'r')".formatted(start),
            "erase_scope('mine', %s, 'a', 'r')".formatted(start),
            "remove_workers(3600, 100)",
            "remove_commands(604800, 100)");
    String commands =
        "SELECT command_id, kind, actor, login, performed_at FROM durable.operator_command";

    String result =
        SqlProbe.of(
            database.superuser(),
            """
            DELETE FROM durable.conflict; DELETE FROM durable.dispatch; DELETE FROM durable.completion_event;
            UPDATE durable.scope SET (disabled_at, disabled_by, disable_reason) = (now(), 'a', 'r');
            INSERT INTO durable.operator_command (scope_key, work_id, command_id, fingerprint, kind, actor, reason, affected, performed_at)
              SELECT scope_key, work_id, 'of-the-job', sha256(''), 'cancel', 'a', 'r', 1, now() - interval '6 days' FROM durable.work
            """,
            "CREATE TEMP TABLE earlier AS " + commands,
            "SET LOCAL ROLE " + RETENTION,
            "SELECT durable." + String.join("; SELECT durable.", calls),
            "RESET ROLE",
            asserting("NOT EXISTS (SELECT FROM durable.work)"),
            asserting("NOT EXISTS (TABLE earlier EXCEPT " + commands + ")"));

    assertThat(result).isEqualTo(SqlProbe.OK);
    assertThat(run(RETENTION, "SELECT durable.remove_commands(604799, 100)")).isEqualTo("22023");
    assertThat(writableRelations(RETENTION)).isEmpty();
    assertThat(writingFunctions(RETENTION))
        .hasSameElementsAs(calls.stream().map(call -> call.replaceAll("\\(.*", "")).toList());
  }

  private List<String> writableRelations(String role) {
    return relations(
        """
        has_any_column_privilege('%1$s', c.oid, 'INSERT, UPDATE')
          OR has_table_privilege('%1$s', c.oid, 'DELETE, TRUNCATE, TRIGGER')
        """
            .formatted(role));
  }

  /** Returns the role's functions that write as the owner, by themselves or through others. */
  private List<String> writingFunctions(String role) {
    return names(
        """
        WITH RECURSIVE routine AS MATERIALIZED (
            SELECT oid, proname, prosecdef, pg_get_functiondef(oid) AS source FROM pg_proc
            WHERE pronamespace = 'durable'::regnamespace),
          writer AS (
            SELECT * FROM routine WHERE source ~* '(INTO|UPDATE|DELETE\\s+FROM|TRUNCATE)\\s+durable\\.'
            UNION
            SELECT r.* FROM routine r JOIN writer w ON strpos(r.source, 'durable.' || w.proname || '(') > 0)
        SELECT proname FROM writer WHERE prosecdef AND has_function_privilege('%s', oid, 'EXECUTE')
        """
            .formatted(role));
  }

  /** A table without a sample row counts as deletable, because nothing shows its protection. */
  private List<String> deletableRelations(String role) {
    assertThat(relations("has_table_privilege('%s', c.oid, 'TRUNCATE')".formatted(role))).isEmpty();
    return relations("has_table_privilege('%s', c.oid, 'DELETE')".formatted(role)).stream()
        .filter(table -> !keepsItsRows(role, table))
        .toList();
  }

  private boolean keepsItsRows(String role, String table) {
    String count = "(SELECT count(*) FROM durable." + table + ")";
    String before = database.queryValue("SELECT " + count);
    String result = run(role, "DELETE FROM durable." + table, asserting(count + " = " + before));
    return REFUSALS.contains(result) || (result.equals(SqlProbe.OK) && !before.equals("0"));
  }

  private boolean canUpdate(String role, String column) {
    String update = "UPDATE durable.%s SET %s = DEFAULT".formatted(tableOf(column), nameOf(column));
    return !REFUSALS.contains(run(role, update));
  }

  /** Lets the runtime role insert a copy of a row, with "operator" in the given column. */
  private String insertCopy(String column, List<String> insertable) {
    String table = tableOf(column);
    List<String> names =
        insertable.stream()
            .filter(each -> tableOf(each).equals(table))
            .map(ThreatModelTest::nameOf)
            .toList();
    return run(
        RUNTIME,
        """
        INSERT INTO durable.%1$s (%2$s) OVERRIDING SYSTEM VALUE
        SELECT %2$s FROM jsonb_populate_record(NULL::durable.%1$s, '%3$s'::jsonb || '{"%4$s": "operator"}')
        """
            .formatted(
                table,
                String.join(", ", names),
                ScopedRows.oneAsJson(database, table, "mine"),
                nameOf(column)));
  }

  private String run(String role, String statement) {
    return run(role, statement, "SELECT");
  }

  /** Runs a statement as a role and then a check as the superuser, and returns the SQLSTATE. */
  private String run(String role, String statement, String check) {
    return SqlProbe.of(
        database.superuser(), ALL_SCOPES, "SET LOCAL ROLE " + role, statement, "RESET ROLE", check);
  }

  private static String asserting(String condition) {
    return "DO $$ BEGIN ASSERT " + condition + "; END $$";
  }

  private List<String> columnsWith(String privilege, String role) {
    return columns("has_column_privilege('%s', c.oid, a.attnum, '%s')".formatted(role, privilege));
  }

  /** Returns "table.column" for the columns {@code a} with type {@code t} in relation {@code c}. */
  private List<String> columns(String condition) {
    return names(
        """
        SELECT c.relname || '.' || a.attname
        FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type t ON t.oid = a.atttypid
        WHERE c.relnamespace = 'durable'::regnamespace AND c.relkind IN ('r', 'p', 'v', 'm')
          AND a.attnum > 0 AND NOT a.attisdropped AND (%s)
        """
            .formatted(condition));
  }

  private List<String> relations(String condition) {
    return columns(condition).stream().map(ThreatModelTest::tableOf).distinct().sorted().toList();
  }

  private List<String> names(String query) {
    return words(
        database.queryValue(
            "SELECT coalesce(string_agg(name, ' '), '') FROM (" + query + ") AS found (name)"));
  }

  private static List<String> words(String text) {
    return text.replace(' ', '\n').lines().filter(word -> !word.isEmpty()).sorted().toList();
  }

  private static String tableOf(String column) {
    return column.substring(0, column.indexOf('.'));
  }

  private static String nameOf(String column) {
    return column.substring(column.indexOf('.') + 1);
  }
}
