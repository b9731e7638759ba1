package dev.handofffence.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.Scope;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.flywaydb.core.Flyway;
import org.flywaydb.database.postgresql.PostgreSQLConfigurationExtension;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Installs the library in the database of an existing application. */
@Tag("slow")
class InstallationTest {

  private static final String APPLICATION =
      """
      CREATE ROLE %p_migrator LOGIN PASSWORD 'test';
      CREATE ROLE %p_shop LOGIN PASSWORD 'test' CONNECTION LIMIT 50;
      CREATE ROLE %p_backup LOGIN PASSWORD 'test' IN ROLE pg_read_all_data;
      ALTER DATABASE %d OWNER TO %p_migrator;
      ALTER DATABASE %d SET lock_timeout = '1min';
      ALTER ROLE %p_shop SET statement_timeout = '5min';
      ALTER ROLE %p_shop IN DATABASE %d SET synchronous_commit = remote_apply;
      GRANT CONNECT ON DATABASE %d TO %p_shop;
      SET ROLE %p_migrator;
      ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE ON TABLES TO %p_shop;
      CREATE TABLE orders (id serial PRIMARY KEY, note text);
      CREATE FUNCTION total() RETURNS bigint RETURN (SELECT count(*) FROM orders)
      """;

  /** Describes the application's roles, settings, privileges and schema. */
  private static final String CATALOG =
      """
      with roles as (select * from pg_authid where rolname ~ (? || '_(migrator|shop|backup)')),
        db as (select * from pg_database where datname = current_database()),
        schemas as (select * from pg_namespace where nspname !~ '^(pg_|information_schema|durable$)'),
        tables as (select * from pg_class
                   where relnamespace in (select oid from schemas) and relname !~ '^databasechangelog')
      select r::text from roles r
      union all select m::text from pg_auth_members m join roles r on r.oid in (m.member, m.roleid)
      union all select s::text from pg_db_role_setting s, db
        where s.setrole in (select oid from roles) or (s.setrole = 0 and s.setdatabase in (0, db.oid))
      union all select (datdba, g)::text from db, aclexplode(datacl) g
        where g.grantee = 0 or g.grantee in (select oid from roles)
      union all select d::text from pg_default_acl d
      union all select s::text from schemas s
      union all select (relname, relowner, relacl, relrowsecurity, relhastriggers)::text from tables
      union all select a::text from pg_attribute a where attrelid in (select oid from tables)
      union all select p::text from pg_proc p where pronamespace in (select oid from schemas)
      union all select extname::text from pg_extension
      union all select evtname::text from pg_event_trigger
      """;

  private final Shell shell = new Shell();
  private final String migrator = shell.prefix + "_migrator";
  private final String shop = shell.prefix + "_shop";
  private final String backup = shell.prefix + "_backup";

  /** The ways to install. The Spring Boot starter makes one of the two calls of deploy(). */
  enum Way {
    INIT,
    INIT_WITH_APPLICATION,
    INIT_WITH_SINGLE_ROLE,
    MIGRATE,
    DEPLOY,
    DEPLOY_WITH_TWO_LOGINS,
    FLYWAY,
    LIQUIBASE
  }

  @BeforeEach
  void createApplication() {
    shell.sql(APPLICATION);
  }

  @AfterEach
  void dropApplication() {
    shell.close();
    sql(PostgresServer.shared().superuser("postgres"))
        .execute("drop role " + String.join(", ", migrator, shop, backup));
  }

  @ParameterizedTest
  @EnumSource
  void installingTwice_leavesTheApplicationAsItWas(Way way) throws Exception {
    List<String> before = catalog();

    for (int run = 0; run < 2; run++) {
      install(way);

      assertThat(catalog()).containsExactlyInAnyOrderElementsOf(before);
      assertThat(WorkStore.of(shell.dataSource()).check()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "INIT_WITH_APPLICATION, ''",
    "INIT_WITH_APPLICATION, --application %p_runtime",
    "DEPLOY_WITH_TWO_LOGINS, --application %p_shop"
  })
  void initWithOtherRoles_isRefused(Way first, String options) throws Exception {
    install(first);

    Shell.Result result = run(shell.environment(), "init --prefix %p " + options);

    assertThat(result.exit()).isEqualTo(ExitCode.USAGE);
    assertThat(result.err()).contains(shop, "fence migrate");
    var pay = WorkContract.of("pay", String.class, String.class, ProviderSafety.IDEMPOTENT);
    WorkQueue.of(sql(as(shop))).enqueueAndCommit(pay.request("order-1", "10 EUR"));
  }

  /** Before pg_read_all_data existed, a reader got its access from default privileges. */
  @ParameterizedTest
  @CsvSource({"INIT_WITH_APPLICATION, false", "INIT_WITH_SINGLE_ROLE, true"})
  void backupRole_isNamedByInitAndTheDoctor_untilItsFixIsApplied(
      Way way, boolean hasDefaultPrivileges) throws Exception {
    if (hasDefaultPrivileges) {
      shell.sql(
          """
          REVOKE pg_read_all_data FROM %p_backup;
          SET ROLE %p_migrator;
          ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO %p_backup;
          ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO %p_backup;
          ALTER DEFAULT PRIVILEGES GRANT SELECT ON SEQUENCES TO %p_backup
          """);
    }
    String fix = "ALTER ROLE " + backup + " BYPASSRLS";
    String dump = "set row_security = off; table durable.work"; // as pg_dump reads a table
    var log = new ByteArrayOutputStream();
    PrintStream err = System.err;
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      install(way);
    } finally {
      System.setErr(err);
    }

    assertThat(log.toString(UTF_8)).contains(fix).doesNotContain(shop);
    assertThat(log.toString(UTF_8).contains("role " + migrator))
        .as("the database's owner is named, unless it also owns the store")
        .isEqualTo(way == Way.INIT_WITH_APPLICATION);
    assertThat(shell.fence("doctor").out())
        .contains("Note: pg_dump fails for role " + backup, fix)
        .doesNotContain("fails for role " + shop);
    assertThatThrownBy(() -> sql(as(backup)).execute(dump)).hasMessageContaining("row-level");

    shell.sql(fix);

    sql(as(backup)).execute(dump);
    assertThat(shell.fence("doctor").out()).doesNotContain(backup);
  }

  @Test
  void memberOfAServiceRole_isNotTakenForABackupRole() throws Exception {
    install(Way.INIT);
    shell.sql(
        "REVOKE pg_read_all_data FROM %p_backup; GRANT %p_viewer TO %p_backup; GRANT %p_runtime TO %p_shop");

    assertThat(shell.fence("doctor").out()).doesNotContain("pg_dump");
  }

  private void install(Way way) throws Exception {
    Map<String, String> asMigrator = shell.environment();
    asMigrator.putAll(Map.of("PGUSER", migrator, "PGPASSWORD", "test"));
    switch (way) {
      case INIT -> succeed(shell.environment(), "init --prefix %p");
      case INIT_WITH_APPLICATION ->
          succeed(shell.environment(), "init --prefix %p --application %p_shop");
      case INIT_WITH_SINGLE_ROLE -> succeed(asMigrator, "init --single-role");
      case MIGRATE -> succeed(asMigrator, "migrate");
      case DEPLOY -> WorkStore.of(as(migrator)).deploy();
      case DEPLOY_WITH_TWO_LOGINS ->
          WorkStore.of(as(migrator))
              .roles(DatabaseRoles.of(shop, shop, shop).retention(shop))
              .deploy();
      case FLYWAY -> runFlyway();
      case LIQUIBASE -> runLiquibase();
    }
  }

  private void runFlyway() {
    var flyway = Flyway.configure();
    flyway
        .getConfigurationExtension(PostgreSQLConfigurationExtension.class)
        .setTransactionalLock(false);
    flyway
        .dataSource(as(migrator))
        .locations("classpath:durable/migration")
        .schemas("durable")
        .table("durable_schema_history")
        .load()
        .migrate();
  }

  private void runLiquibase() throws Exception {
    try (Connection connection = as(migrator).getConnection();
        var liquibase =
            new Liquibase(
                "durable/liquibase/changelog.xml",
                new ClassLoaderResourceAccessor(),
                new JdbcConnection(connection))) {
      // By default, Liquibase sends usage data to its vendor.
      Scope.child("liquibase.analytics.enabled", false, () -> liquibase.update());
    }
  }

  private void succeed(Map<String, String> environment, String command) {
    Shell.Result result = run(environment, command);
    assertThat(result.exit()).as(result.err()).isZero();
  }

  private Shell.Result run(Map<String, String> environment, String command) {
    return Shell.run(environment, command.replace("%p", shell.prefix).split(" "));
  }

  private List<String> catalog() {
    return sql(shell.dataSource()).fetch(CATALOG, shell.prefix).getValues(0, String.class);
  }

  private DataSource as(String role) {
    return PostgresServer.shared().dataSource(shell.database, role, "test");
  }

  private static DSLContext sql(DataSource source) {
    return DSL.using(source, SQLDialect.POSTGRES);
  }
}
