package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.testing.PostgresServer;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that the starter works with a store that the application has migrated by calling Flyway
 * directly.
 */
@Tag("slow")
class PlainFlywayTest {

  @ParameterizedTest
  @ValueSource(strings = {"check", "deploy"})
  void storeWithFlywaysDefaultHistoryTable_runsJobs(String mode) {
    TestDatabase database = TestDatabase.empty();
    Flyway.configure()
        .configuration(Map.of("flyway.postgresql.transactional.lock", "false"))
        .dataSource(
            PostgresServer.shared()
                .dataSource(database.name(), database.username(), TestDatabase.PASSWORD))
        .locations("classpath:durable/migration")
        .load()
        .migrate();

    try (var context =
        SmallContext.start(
            database, Map.of("fence.schema.mode", mode), OneDatabase.class, Ping.class)) {
      WorkQueue queue = context.getBean(WorkQueue.class);
      queue.enqueueAndCommit(Ping.CONTRACT.request("one", "1"));
      Eventually.that(() ->
          assertThat(queue.find(Ping.CONTRACT, "one").orElseThrow().state())
              .isEqualTo(WorkState.SUCCEEDED));
    }
  }
}
