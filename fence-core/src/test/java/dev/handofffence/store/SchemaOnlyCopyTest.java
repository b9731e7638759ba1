package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.testing.PostgresCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.flywaydb.core.Flyway;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the advice for a database that has the library's tables, but not their rows. */
class SchemaOnlyCopyTest {

  private static final String ADVICE =
      "Finish the restore, or restore a complete dump into a new database. For a copy without jobs,"
          + " run the library's migrations in a new database, and then restore a dump that was made"
          + " with --exclude-schema=durable";

  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  @Test
  void everyEntryPoint_givesTheSameAdvice() {
    try (DurableDatabase database = DurableDatabase.fresh()) {
      database.executeWithoutTriggers(
          "DELETE FROM durable.store; DELETE FROM durable.durable_schema_history");

      assertAdvice(database.owner());
    }
  }

  @Test
  @Tag("slow")
  void bothRepairs_work_andKeepWhatDependsOnTheSchema() {
    try (PostgresCluster server = PostgresCluster.startPrimary(Map.of("fsync", "off"))) {
      server.run("createuser", "shop");
      DataSource original = create(server, "original");
      WorkStore.of(original).deploy();
      sql(original)
          .execute(
              """
              CREATE TABLE orders (id text, state durable.effect);
              CREATE VIEW paid AS SELECT o.id FROM orders o JOIN durable.work_status w ON w.key = o.id
              """);
      queue(original).enqueueAndCommit(CHARGE.request("old", ""));

      DataSource broken = create(server, "broken");
      copy(server, "broken", "--schema-only");
      assertAdvice(broken);

      DataSource complete = create(server, "complete");
      copy(server, "complete");
      assertThat(queue(complete).find(CHARGE, "old")).isPresent();

      DataSource withoutJobs = create(server, "without_jobs");
      WorkStore.of(withoutJobs).deploy();
      copy(server, "without_jobs", "--schema-only", "--exclude-schema=durable");
      assertThat(queue(withoutJobs).find(CHARGE, "old")).isEmpty();

      for (DataSource repaired : List.of(complete, withoutJobs)) {
        assertThat(WorkStore.of(repaired).deploy().check()).isEmpty();
        queue(repaired).enqueueAndCommit(CHARGE.request("new", ""));
        assertThat(sql(repaired).fetch("SELECT state FROM orders JOIN paid USING (id)")).isEmpty();
      }
    }
  }

  private static void assertAdvice(DataSource copy) {
    WorkStore store = WorkStore.of(copy);
    Flyway flyway =
        Flyway.configure()
            .dataSource(copy)
            .locations(DurableDatabase.MIGRATIONS)
            .schemas("durable")
            .table("durable_schema_history")
            .load();
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            store::deploy, flyway::migrate, store::storeId, () -> queue(copy))) {
      assertThatThrownBy(call)
          .hasMessageContainingAll("DUR403", "without its rows", ADVICE)
          .hasMessageNotContaining("deploy()");
    }
    assertThat(store.check())
        .allMatch(diagnosis -> diagnosis.fix().contains(ADVICE))
        .anyMatch(diagnosis -> diagnosis.message().equals("store: the row is missing"));
    assertThat(store.diagnose(Duration.ofHours(1)).get(0).fix()).contains(ADVICE);
  }

  private static DataSource create(PostgresCluster server, String database) {
    server.run("createdb", "--owner=shop", database);
    return server.dataSource(database, "shop");
  }

  private static void copy(PostgresCluster server, String target, String... options) {
    String dump = server.dataDirectory().resolve(target + ".dump").toString();
    List<String> arguments =
        new ArrayList<>(List.of("--dbname=original", "--format=custom", "--file=" + dump));
    arguments.addAll(List.of(options));
    server.run("pg_dump", arguments.toArray(String[]::new));
    server.run("pg_restore", "--dbname=" + target, "--username=shop", "--exit-on-error", dump);
  }

  private static DSLContext sql(DataSource database) {
    return DSL.using(database, SQLDialect.POSTGRES);
  }

  private static WorkQueue queue(DataSource database) {
    return WorkQueue.of(sql(database));
  }
}
