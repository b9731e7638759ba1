package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that the CLI honors TLS settings, does not leak passwords, escapes stored text and
 * erases data on request.
 */
class CliSecurityTest {
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24));
  @AutoClose private static final Shell SHELL = new Shell();

  private final Map<String, String> environment = SHELL.environment();
  private final String address =
      "jdbc:postgresql://%s:%s/%s"
          .formatted(environment.get("PGHOST"), environment.get("PGPORT"), SHELL.database);
  private final String url = address + "?user=" + environment.get("PGUSER");
  private final WorkQueue queue =
      WorkQueue.of(
          DSL.using(PostgresServer.shared().superuser(SHELL.database), SQLDialect.POSTGRES));

  @BeforeAll
  static void init() {
    assertThat(SHELL.init().exit()).isEqualTo(ExitCode.OK);
  }

  @Test
  void sslModeVariable_appliesUnlessTheUrlOverridesIt() {
    environment.put("PGSSLMODE", "verify-full");

    assertThat(Shell.run(environment, "stats", "--url", url).exit()).isNotEqualTo(ExitCode.OK);
    assertThat(Shell.run(environment, "stats", "--url", url + "&sslmode=disable").exit())
        .isEqualTo(ExitCode.OK);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--url=jdbc:postgres://localhost/db?password=hunter2",
        "--url=postgresql://anna:hunter2@localhost/db",
        "--url=postgres://anna:hunter2@localhost/db",
        "--url=jdbc:postgresql://anna:hunter2@localhost/db",
        "--url=ADDRESS&password=hunter2",
        "--ulr=ADDRESS?password=hunter2",
        "postgresql://anna:hunter2@localhost/db"
      })
  void mistypedUrl_doesNotRevealThePassword(String argument) {
    Shell.Result result = SHELL.fence("init", argument.replace("ADDRESS", address));

    assertThat(result.exit()).isEqualTo(ExitCode.USAGE);
    assertThat(result.out() + result.err()).isNotBlank().doesNotContain("hunter2");
  }

  /** The server would log the text as the name of a missing database. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgres://anna:hunter2@localhost/db",
        "postgresql://anna:hunter2@localhost/db",
        "jdbc:postgresql:db?password=hunter2",
        "dbname=db password=hunter2"
      })
  void connectionStringAsTheDatabaseName_isRefused(String text) {
    Shell.Result option = Shell.run(environment, "status", "-d", text);
    environment.put("PGDATABASE", text);

    assertThat(List.of(option, Shell.run(environment, "status"), Shell.run(environment, "init")))
        .allSatisfy(result -> {
          assertThat(result.exit()).isEqualTo(ExitCode.USAGE);
          assertThat(result.out() + result.err())
              .contains("jdbc:postgresql://HOST:PORT/DATABASE")
              .doesNotContain("hunter2");
        });
    assertThat(Shell.run(environment, "stats", "--url", url).exit()).isEqualTo(ExitCode.OK);
  }

  @Test
  void init_printsConnectionSettingsWithoutCredentials() {
    environment.put("PGSSLMODE", "prefer");

    Shell.Result result =
        Shell.run(
            environment,
            "init",
            "--prefix",
            SHELL.prefix,
            "--url",
            url + "&sslpassword=hunter2&targetServerType=primary");

    assertThat(result.out().lines())
        .contains("spring.datasource.url=" + address + "?targetServerType=primary&sslmode=prefer");
  }

  /**
   * {@code fence init} prints a password only for a role that it creates. If the command fails, it
   * must therefore leave no new roles behind, or their passwords would never be printed.
   *
   * <p>The test makes the first {@code fence init} fail by creating one of the roles in advance
   * with the forbidden CREATEDB attribute. {@code %p} stands for the random prefix of the test's
   * role names.
   */
  @ParameterizedTest
  @ValueSource(strings = {"%p_runtime", "%p_viewer"})
  @Tag("slow")
  void failedInit_leavesNoRoleWithAnUnknownPassword(String role) {
    try (Shell shell = new Shell()) {
      shell.sql("CREATE ROLE " + role + " LOGIN CREATEDB");
      assertThat(shell.init().exit()).isEqualTo(ExitCode.FAILED);
      shell.sql("ALTER ROLE " + role + " NOCREATEDB");

      assertThat(shell.init().out().lines().filter(line -> line.contains(".password="))).hasSize(4);
    }
  }

  @Tag("slow")
  @Test
  void controlCharactersInStoredText_doNotReachTheTerminal() {
    queue.enqueueAndCommit(CHARGE.request("order-1", "a note"));
    String rightToLeftOverride = Character.toString(0x202e);
    SHELL.fence(
        "work",
        "cancel",
        "order-1",
        "--scope=default",
        "--reason",
        "x\033[2J\233\nforged" + rightToLeftOverride);

    assertThat(SHELL.fence("work", "show", "order-1").out())
        .contains("forged")
        .doesNotContain("\033", "\233", "\nforged", rightToLeftOverride);
    assertThat(SHELL.fence("work", "show", "order-1", "--json").out())
        .contains("forged")
        .doesNotContain("\033", "\233", rightToLeftOverride);
  }

  /** An executor that throws an exception with the payload as its message. */
  private record ThrowingExecutor(WorkContract<String, String> contract)
      implements WorkExecutor<String, String> {
    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      throw new IllegalStateException(work.payload());
    }

    WorkDefinition<String, String> definition() {
      return WorkDefinition.of(contract).execute(this);
    }
  }

  @Test
  void stackTrace_isEscapedAndIndented() {
    var contract = WorkContract.of("mail", String.class, String.class, ProviderSafety.IDEMPOTENT);
    String rightToLeftOverride = Character.toString(0x202e);
    queue.enqueueAndCommit(contract.request("mail-1", "x\nforged" + rightToLeftOverride));
    Worker.builder(queue)
        .register(new ThrowingExecutor(contract).definition())
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(SHELL.fence("work", "errors", "mail-1").out())
        .doesNotContain(rightToLeftOverride, "\nforged")
        .contains("\n  forged", "\n      at ");
  }

  /**
   * The library rejects contract names with control characters, but a role with write access can
   * store such a name with SQL.
   */
  @Tag("slow")
  @Test
  void controlCharactersInAContractName_doNotReachTheTerminal() {
    try (Shell shell = new Shell()) {
      shell.init();
      WorkQueue.of(
              DSL.using(PostgresServer.shared().superuser(shell.database), SQLDialect.POSTGRES))
          .enqueueAndCommit(CHARGE.request("order-1", "a note"));
      shell.sql("UPDATE durable.contract SET name = 'forged' || chr(27)");
      shell.sql("UPDATE durable.work SET contract_name = 'forged' || chr(27)");

      String preview = shell.fence("work cancel --all --dry-run --reason test".split(" ")).out();
      String knownContracts = shell.fence("stats", "--contract", "unknown").err();

      assertThat(preview).contains("forged").doesNotContain("\033");
      assertThat(knownContracts).contains("forged").doesNotContain("\033");
    }
  }

  @Tag("slow")
  @Test
  void erase_removesAFinishedJobAndThenADisabledScope() {
    WorkQueue acme = queue.scope("acme");
    acme.enqueueAndCommit(CHARGE.request("order-2", "a note"));
    String eraseJob = "erase job order-2 --scope acme --contract charge --reason request";
    String[] eraseScope = {"erase", "scope", "acme", "--reason", "request"};
    assertThat(SHELL.fence(eraseJob.split(" ")).err()).contains("DUR425", "not finished");
    acme.cancel(CHARGE, "order-2");

    assertThat(SHELL.fence(eraseJob.split(" ")).exit()).isEqualTo(ExitCode.OK);
    assertThat(SHELL.fence(eraseScope).err()).contains("DUR425", "not disabled");
    SHELL.fence("scopes", "disable", "--yes", "acme", "--reason", "left");
    assertThat(SHELL.fence(eraseScope).out()).containsPattern("erased +1");
    assertThat(SHELL.fence(eraseJob.split(" ")).exit()).isEqualTo(ExitCode.NO_MATCH);
  }

  @Test
  void keyThatStartsWithAnAtSign_isNotReadAsAFile(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("pgpass"), "hunter2 hunter3");
    queue.enqueueAndCommit(CHARGE.request("@" + file, "a note"));

    Shell.Result result = SHELL.fence("work", "show", "--", "@" + file);

    assertThat(result.out() + result.err()).doesNotContain("hunter");
    assertThat(result.exit()).isEqualTo(ExitCode.OK);
  }
}
