package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.StandardEnvironment;

/**
 * The application has one login for its migrations, and another that may not create anything. The
 * tests follow the advice of the startup failure.
 */
class SeparateLoginsTest {

  private static final String MIGRATOR = "fence_spring_migrator";

  private final TestDatabase database = TestDatabase.empty();
  private final Map<String, Object> settings = new HashMap<>(Map.of("fence.schema.mode", "deploy"));

  @EnableAutoConfiguration
  static class Application {}

  @BeforeEach
  void createLogins() {
    database.createRole(MIGRATOR);
    database.execute("alter database " + database.name() + " owner to " + MIGRATOR);
  }

  @Test
  void namedProperties_repairTheStartup() {
    grantByDefault();

    setTheNamedProperties(advice());

    assertRunsAJob(start());
  }

  @Test
  @Tag("slow")
  void namedProperties_alsoRepairAStoreThatTheOtherLoginHasCreated() {
    WorkStore.of(as(MIGRATOR)).deploy();

    setTheNamedProperties(advice());

    assertRunsAJob(start());
  }

  @Test
  @Tag("slow")
  void namedPrivilege_repairsTheStartup() {
    assertThat(advice()).contains("grant " + database.username() + " CREATE on the database");

    database.execute("grant create on database " + database.name() + " to " + database.username());

    assertRunsAJob(start());
  }

  @Test
  @Tag("slow")
  void applicationsMigrations_runAfterTheLibrarys(@TempDir Path migrations) throws IOException {
    Files.writeString(
        migrations.resolve("V1__paid.sql"),
        "CREATE VIEW paid AS SELECT key FROM durable.work_status");
    grantByDefault();
    setTheNamedProperties(advice());

    assertRunsAJob(
        new SpringApplicationBuilder(Application.class, Ping.class)
            .properties(settings)
            .run(
                database.settings(
                    "--spring.main.web-application-type=none",
                    "--spring.flyway.user=" + MIGRATOR,
                    "--spring.flyway.password=" + TestDatabase.PASSWORD,
                    "--spring.flyway.locations=filesystem:" + migrations)));

    database.execute("select from paid");
  }

  @Test
  @Tag("slow")
  void secondService_doesNotLockOutTheFirst() {
    String former = "fence_spring_former";
    database.createRole(former);
    WorkStore.of(as(MIGRATOR))
        .roles(DatabaseRoles.of(former, former, former).retention(former))
        .deploy();
    setLogin("owner", MIGRATOR);

    assertThat(advice()).contains("grant-roles.sql", former);
    assertThat(WorkOperator.of(as(former)).tools().counts()).isEmpty();
  }

  @Test
  @Tag("slow")
  void applicationsLogin_alsoOperatesAndPurges() {
    setLogin("owner", MIGRATOR);
    start().close();
    settings.clear(); // later starts need no owner

    var context = start();

    assertThat(context.getBean(WorkOperator.class).tools().counts()).isEmpty();
    var policy = RetentionPolicy.of(Duration.ofDays(1), Duration.ofDays(7));
    WorkStore.of(context.getBean(DataSource.class)).purge(policy, Duration.ZERO);
    assertRunsAJob(context);
  }

  @Test
  @Tag("slow")
  void omittedProperty_neitherLocksOutARole_norPassesItsPrivilegesOn() {
    setLogin("owner", MIGRATOR);
    setLogin("operator", "fence_spring_operator");
    assertThat(advice()).contains("fence.dispatcher.username");
    List.of("dispatcher", "viewer").forEach(task -> setLogin(task, "fence_spring_" + task));
    start().close();

    settings.keySet().removeIf(name -> name.startsWith("fence.viewer"));
    start().close();
    settings.keySet().removeIf(name -> name.matches("fence.(dispatcher|operator).*"));

    assertThat(advice()).contains("fence.dispatcher.username");
    assertThat(WorkOperator.of(as("fence_spring_viewer")).tools().counts()).isEmpty();
    assertThat(catchThrowable(() -> WorkOperator.of(as(database.username())).tools().counts()))
        .hasMessageContaining("42501");
  }

  @Test
  @Tag("slow")
  void applicationsLogin_keepsItsOtherTasks_whenTwoAreSeparated() {
    String application = database.username();
    WorkStore.of(as(MIGRATOR))
        .roles(DatabaseRoles.of(application, application, application).retention(application))
        .deploy();
    setLogin("owner", MIGRATOR);
    List.of("dispatcher", "operator").forEach(task -> setLogin(task, "fence_spring_" + task));

    start().close();

    var policy = RetentionPolicy.of(Duration.ofDays(1), Duration.ofDays(7));
    WorkStore.of(as(application)).purge(policy, Duration.ZERO);
  }

  @Test
  void loginThatMayNotConnect_isExplained() {
    database.execute("revoke connect on database " + database.name() + " from public");
    setLogin("owner", MIGRATOR);

    assertThat(catchThrowable(() -> start().close())).hasStackTraceContaining("SQLSTATE 42501");
    assertThat(advice()).contains("CONNECT");
  }

  private void grantByDefault() {
    for (String privileges :
        List.of("usage on schemas", "select, insert, update, delete on tables")) {
      database.execute(
          "alter default privileges for role %s grant %s to %s"
              .formatted(MIGRATOR, privileges, database.username()));
    }
  }

  private String advice() {
    Throwable failure = catchThrowable(() -> start().close());
    FailureAnalysis analysis =
        Objects.requireNonNull(
            new FenceFailureAnalyzer(new StandardEnvironment()).analyze(failure),
            () -> "no analysis of " + failure);
    return Objects.requireNonNull(analysis.getAction());
  }

  private void setTheNamedProperties(String advice) {
    assertThat(advice).contains("fence.owner", "username and password");
    setLogin("owner", MIGRATOR);
  }

  private void setLogin(String task, String login) {
    database.createRole(login);
    settings.put("fence." + task + ".username", login);
    settings.put("fence." + task + ".password", TestDatabase.PASSWORD);
  }

  private DataSource as(String login) {
    return PostgresServer.shared().dataSource(database.name(), login, TestDatabase.PASSWORD);
  }

  private ConfigurableApplicationContext start() {
    return SmallContext.start(database, settings, OneDatabase.class, Ping.class);
  }

  private static void assertRunsAJob(ConfigurableApplicationContext context) {
    try (context) {
      WorkQueue queue = context.getBean(WorkQueue.class);
      queue.enqueueAndCommit(Ping.CONTRACT.request("one", "1"));
      Eventually.that(() ->
          assertThat(queue.find(Ping.CONTRACT, "one").orElseThrow().state())
              .isEqualTo(WorkState.SUCCEEDED));
    }
  }
}
