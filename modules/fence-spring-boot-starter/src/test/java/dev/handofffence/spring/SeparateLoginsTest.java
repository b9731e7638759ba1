package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
    WorkStore.of(
            PostgresServer.shared().dataSource(database.name(), MIGRATOR, TestDatabase.PASSWORD))
        .deploy();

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
    for (String service : List.of("owner", "dispatcher", "operator")) {
      String login = service.equals("owner") ? MIGRATOR : "fence_spring_" + service;
      database.createRole(login);
      assertThat(advice).contains("fence." + service, "username and password");
      settings.put("fence." + service + ".username", login);
      settings.put("fence." + service + ".password", TestDatabase.PASSWORD);
    }
  }

  private ConfigurableApplicationContext start() {
    return SmallContext.start(database, settings, OneDatabase.class, Ping.class);
  }

  private static void assertRunsAJob(ConfigurableApplicationContext context) {
    try (context) {
      WorkQueue queue = context.getBean(WorkQueue.class);
      queue.enqueueAndCommit(Ping.CONTRACT.request("one", "1"));
      Eventually.that(
          () ->
              assertThat(queue.find(Ping.CONTRACT, "one").orElseThrow().state())
                  .isEqualTo(WorkState.SUCCEEDED));
    }
  }
}
