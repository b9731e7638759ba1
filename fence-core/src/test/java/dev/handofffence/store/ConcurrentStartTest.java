package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import dev.handofffence.testing.PostgresServer;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that several application instances can deploy the same store concurrently. */
@Tag("slow")
class ConcurrentStartTest {

  private static final int INSTANCES = 8;

  private final PostgresServer server = PostgresServer.shared();

  private interface Task {
    void run() throws Exception;
  }

  @Test
  void instances_deployAnEmptyDatabaseConcurrently() throws Exception {
    String name = server.createDatabase();
    try {
      DataSource superuser = server.superuser(name);
      run(superuser, DurableDatabase.script("create-example-roles.sql"));

      concurrently(() -> {
        WorkStore store =
            WorkStore.of(PostgresServer.actingAs(DurableDatabase.OWNER, server.superuser(name)));
        store.roles(DurableDatabase.ROLES).deploy();
        assertThat(store.check()).isEmpty();
      });
    } finally {
      server.dropDatabase(name);
    }
  }

  @Test
  void grants_areRetriedAfterAConcurrentPrivilegeChange() throws Exception {
    try (DurableDatabase database = DurableDatabase.create();
        CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.execute("GRANT SELECT ON durable.work TO CURRENT_USER");
      CompletableFuture<Void> granting =
          runAsync(() -> WorkStore.of(database.owner()).roles(DurableDatabase.ROLES).deploy());
      Waits.untilWaiting(database, 1);

      competitor.commit();

      granting.get(300, TimeUnit.SECONDS);
    }
  }

  /**
   * Roles are shared by the whole server, so executions of {@code create-example-roles.sql} in
   * different databases can race to create the same role. An advisory lock cannot prevent this
   * race, because such a lock applies to only one database.
   */
  @RepeatedTest(3)
  void exampleRoles_canBeCreatedFromSeveralDatabasesConcurrently() throws Exception {
    String prefix = "fence_it_" + UUID.randomUUID().toString().substring(0, 8);
    String script =
        DurableDatabase.script("create-example-roles.sql").replace("= 'fence_it", "= '" + prefix);
    List<String> databases = IntStream.range(0, 4).mapToObj(n -> server.createDatabase()).toList();
    try {
      CyclicBarrier start = new CyclicBarrier(databases.size());
      CompletableFuture.allOf(
              databases.stream()
                  .map(name ->
                      runAsync(() -> {
                        start.await();
                        run(server.superuser(name), script);
                      }))
                  .toArray(CompletableFuture[]::new))
          .get(300, TimeUnit.SECONDS);
    } finally {
      databases.forEach(server::dropDatabase);
      run(
          server.superuser("postgres"),
          "DROP ROLE IF EXISTS %1$s_owner, %1$s_dispatcher, %1$s_runtime, %1$s_operator, %1$s_retention"
              .formatted(prefix));
    }
  }

  private static void concurrently(Task task) throws Exception {
    CyclicBarrier start = new CyclicBarrier(INSTANCES);
    CompletableFuture.allOf(
            IntStream.range(0, INSTANCES)
                .mapToObj(n ->
                    runAsync(() -> {
                      start.await();
                      task.run();
                    }))
                .toArray(CompletableFuture[]::new))
        .get(300, TimeUnit.SECONDS);
  }

  private static CompletableFuture<Void> runAsync(Task task) {
    return Background.run(() -> {
      try {
        task.run();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    });
  }

  private static void run(DataSource source, String sql) throws SQLException {
    try (var connection = source.getConnection();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
