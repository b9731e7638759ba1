package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.cli.FakePooler.Options;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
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

/**
 * Runs commands as the administrator of a managed service, who is no superuser. A proxy refuses
 * what such services and their poolers refuse.
 */
class ManagedServiceTest {

  private static final String HASH = "SCRAM-SHA-256$";
  private static final String ADVICE = "not to a pooler";

  private final Shell shell = new Shell();
  private final String admin = shell.prefix + "-admin";
  private final String init = "init --prefix " + shell.prefix;
  private final DSLContext superuser = DSL.using(shell.dataSource(), SQLDialect.POSTGRES);
  private final List<String> statements = new CopyOnWriteArrayList<>();

  private UnaryOperator<String> service = UnaryOperator.identity();

  @BeforeEach
  void createAdministrator() {
    shell.sql("CREATE ROLE \"%p-admin\" LOGIN CREATEROLE PASSWORD 'test'");
    shell.sql("ALTER DATABASE %d OWNER TO \"%p-admin\"");
  }

  @AfterEach
  void dropAdministrator() {
    shell.close();
    DSL.using(PostgresServer.shared().superuser("postgres"), SQLDialect.POSTGRES)
        .execute("drop role {0}", DSL.name(admin));
  }

  @Test
  void init_namesTheGrantee_andSendsOnlyHashes() throws IOException {
    Shell.Result result = run(Options.FORWARDED, init);

    assertThat(statements).contains("grant \"%s_owner\" to \"%s\"".formatted(shell.prefix, admin));
    assertThat(passwords(result)).hasSize(5).noneMatch(statements.toString()::contains);
    assertThat(result.err()).isEmpty();
  }

  @Test
  void hashThatFailsWithAnInternalError_isReplacedByThePassword() throws IOException {
    shell.sql("CREATE ROLE %p_viewer LOGIN PASSWORD 'kept'");
    String viewer = storedPassword("_viewer");
    service = sql -> sql.contains(HASH) ? raise("XX000") : sql;

    Shell.Result result = run(Options.FORWARDED, init);

    assertThat(passwords(result)).hasSize(4).allMatch(statements.toString()::contains);
    assertThat(result.err())
        .containsOnlyOnce("may have logged")
        .doesNotContain(passwords(result).toArray(String[]::new));
    assertThat(storedPassword("_runtime")).isNotNull();
    assertThat(storedPassword("_viewer")).isEqualTo(viewer);
  }

  @ParameterizedTest
  @CsvSource({"42501, 1", "22023, 1", "XX000, 2"})
  void refusedPassword_leavesNoLoginRole_andTheAdviceWorks(String sqlState, int attempts)
      throws IOException {
    service = sql -> sql.matches("(?i)alter .* password .*") ? raise(sqlState) : sql;

    Shell.Result result = run(Options.FORWARDED, init);

    assertThat(result.exit()).isEqualTo(ExitCode.FAILED);
    assertThat(statements).filteredOn(sql -> !service.apply(sql).equals(sql)).hasSize(attempts);
    assertThat(result.err()).contains("the service refuses", "--single-role");
    assertThat(newRoles()).containsExactly(shell.prefix + "_owner");
    for (String task : List.of("runtime", "dispatcher", "operator", "retention", "viewer")) {
      assertThat(result.err()).contains(shell.prefix + "_" + task);
      shell.sql("CREATE ROLE %p_" + task + " LOGIN");
    }
    succeed(Options.FORWARDED, init);
  }

  @ParameterizedTest
  @EnumSource(names = {"DROPPED", "REFUSED"})
  void initThatCannotSwitchRoles_leavesNothing(Options options) throws IOException {
    Shell.Result result = run(options, init);

    assertThat(result.exit()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).contains(shell.prefix + "_owner", ADVICE);
    assertThat(newRoles()).isEmpty();
    assertThat(superuser.fetchValue("select to_regnamespace('durable')::text")).isNull();
  }

  @ParameterizedTest
  @EnumSource(names = {"DROPPED", "REFUSED"})
  @Tag("slow")
  void commandThatCannotSwitchRoles_saysWhereToConnect(Options options) throws IOException {
    succeed(Options.FORWARDED, init);

    for (String command :
        List.of(
            init,
            "init --single-role",
            "migrate",
            "epoch rotate --reason test",
            "failover configure --synchronous=true --reason test")) {
      Shell.Result result = run(options, command);

      assertThat(result.exit()).as(command).isEqualTo(ExitCode.FAILED);
      assertThat(result.err()).as(command).contains(shell.prefix + "_owner", ADVICE);
    }
    assertThat(newRoles()).hasSize(6);
    assertThat(superuser.fetchCount(DSL.table("durable.failover"))).isZero();
  }

  @Test
  void serverThatIgnoresTheRoleOption_isSetUpByTheOwner() throws IOException {
    succeed(Options.ROLE_IGNORED, init);
    succeed(Options.ROLE_IGNORED, "migrate");
    succeed(Options.ROLE_IGNORED, "epoch rotate --reason test");

    assertThat(
            superuser.fetchValue(
                "select distinct tableowner::text from pg_tables where schemaname = 'durable'"))
        .isEqualTo(shell.prefix + "_owner");
  }

  @Test
  void ownerThatLogsIn_needsNoSwitch() throws IOException {
    succeed(Options.FORWARDED, "init --single-role");

    succeed(Options.REFUSED, "epoch rotate --reason test");
    succeed(Options.REFUSED, "failover configure --synchronous=true --reason test");
  }

  private static String raise(String sqlState) {
    return "DO $$ BEGIN RAISE 'the service refuses' USING ERRCODE = '%s'; END $$"
        .formatted(sqlState);
  }

  private static List<String> passwords(Shell.Result result) {
    assertThat(result.exit()).as(result.err()).isZero();
    return result
        .out()
        .lines()
        .filter(line -> line.contains(".password="))
        .map(line -> line.substring(line.indexOf('=') + 1))
        .toList();
  }

  private String storedPassword(String suffix) {
    return superuser
        .fetchSingle("select rolpassword from pg_authid where rolname = ?", shell.prefix + suffix)
        .get(0, String.class);
  }

  private List<String> newRoles() {
    return superuser
        .fetch("select rolname from pg_roles where starts_with(rolname, ?)", shell.prefix + "_")
        .getValues(0, String.class);
  }

  private void succeed(Options options, String command) throws IOException {
    Shell.Result result = run(options, command);
    assertThat(result.exit()).as(result.err()).isZero();
  }

  private Shell.Result run(Options options, String command) throws IOException {
    Map<String, String> environment = shell.environment();
    environment.putAll(Map.of("PGUSER", admin, "PGPASSWORD", "test"));
    UnaryOperator<String> recording =
        sql -> {
          statements.add(sql);
          return service.apply(sql);
        };
    try (FakePooler pooler = new FakePooler(environment, options, recording)) {
      return Shell.run(pooler.environment(), command.split(" "));
    }
  }
}
