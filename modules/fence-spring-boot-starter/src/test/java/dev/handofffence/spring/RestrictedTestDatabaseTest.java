package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.test.SpringTestDatabase;
import dev.handofffence.test.TestWorker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Tests an application whose test database has restricted roles. */
@Tag("slow")
class RestrictedTestDatabaseTest {

  @Test
  void policiesOfTheRuntimeRole_apply_andJobsRun(@TempDir Path migrations) throws Exception {
    Map<String, Object> settings = new HashMap<>();
    DataSource owner =
        SpringTestDatabase.registerRestricted(
            (name, value) -> settings.put(name, value.get()), "payroll_app", "payroll_admin");
    Files.writeString(
        migrations.resolve("V1__wages.sql"),
        """
        CREATE TABLE wage (id serial, tenant text, cents int);
        INSERT INTO wage (tenant) VALUES ('a'), ('b');
        ALTER TABLE wage ENABLE ROW LEVEL SECURITY;
        CREATE POLICY tenant ON wage TO payroll_app USING (tenant = 'a');
        CREATE POLICY back_office ON wage TO payroll_admin USING (true);
        """);
    Flyway.configure()
        .dataSource((String) settings.get("spring.flyway.url"), null, null)
        .locations("filesystem:" + migrations)
        .load()
        .migrate();
    DataSource application =
        new DriverManagerDataSource((String) settings.get("spring.datasource.url"));
    var contract =
        WorkContract.of("raise", String.class, Integer.class, ProviderSafety.MANUAL_RESOLUTION);
    var jdbc = new JdbcTemplate(application);

    try (var context =
        SmallContext.start(
            beans -> {
              beans.registerBean(DataSource.class, () -> application);
              beans.registerBean(
                  JdbcTransactionManager.class, () -> new JdbcTransactionManager(application));
            },
            settings)) {
      TestWorker worker =
          TestWorker.on(context.getBean(WorkQueue.class), owner)
              .register(
                  WorkDefinition.of(contract)
                      .alwaysAuthorized()
                      .send(job -> Outcome.applied(jdbc.update("UPDATE wage SET cents = 1"))));
      worker.reset();

      var job = worker.run(contract.request("raise-1", "all"));

      assertThat(job.state()).isEqualTo(WorkState.SUCCEEDED);
      assertThat(job.result()).as("updated rows").contains(1);
    }
    assertThat(jdbc.update("INSERT INTO wage (tenant) VALUES ('a')")).isOne();
    assertThat(jdbc.queryForList("SELECT 1 FROM durable.work")).as("without a scope").isEmpty();
    assertThat(new JdbcTemplate(owner).queryForList("SELECT 1 FROM wage")).hasSize(3);
  }
}
