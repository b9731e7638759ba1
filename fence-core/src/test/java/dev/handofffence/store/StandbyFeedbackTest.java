package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.fixture.CallerSession;
import dev.handofffence.testing.PostgresCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the doctor finds a standby without a slot whose query holds back vacuum. */
@Tag("slow")
class StandbyFeedbackTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Map<String, String> FEEDBACK =
      Map.of(
          "hot_standby_feedback",
          "on",
          "wal_receiver_status_interval",
          "1",
          "cluster_name",
          "reports");

  @Test
  void longQueryOnAStandby_isReportedToAnOrdinaryRole() throws Exception {
    try (var primary = PostgresCluster.startPrimary(Map.of("fsync", "off"));
        var standby = primary.startStandby(FEEDBACK)) {
      DSLContext admin = DSL.using(primary.dataSource("postgres", "postgres"), SQLDialect.POSTGRES);
      admin.execute("CREATE ROLE shop LOGIN; ALTER DATABASE postgres OWNER TO shop");
      WorkStore store = WorkStore.of(primary.dataSource("postgres", "shop"));
      store.deploy();
      try (var report = CallerSession.open(standby.dataSource("postgres", "postgres"))) {
        report.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
        await()
            .atMost(TIMEOUT)
            .until(() -> admin.fetchValue("SELECT backend_xmin FROM pg_stat_replication") != null);
        assertThat(aboutVacuum(store)).isEmpty();

        admin.execute(
            "DO $$ BEGIN FOR i IN 0..100000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$");

        assertThat(aboutVacuum(store)).singleElement().asString().startsWith("Standby reports");
      }
      await().atMost(TIMEOUT).until(() -> aboutVacuum(store).isEmpty());
    }
  }

  private static List<String> aboutVacuum(WorkStore store) {
    return store.diagnose(TIMEOUT).stream()
        .map(WorkStore.Diagnosis::message)
        .filter(message -> message.contains("keeps vacuum"))
        .toList();
  }
}
