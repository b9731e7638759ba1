package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.queue.Enqueued;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Proof 33: notifications shorten the wait and are needed for nothing. */
@Timeout(300)
class WorkerWakeTest {

  private static final String LISTENERS =
      "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND btrim(query, E'\\n') = 'LISTEN durable_work'";

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void notification_wakesAHostThatWouldNotLookForAnHour() {
    Worker.Builder worker = store.worker(definition, WorkerFixture.succeeding());

    try (Worker host = WorkerFixture.hourly(worker).start()) {
      for (int i = 0; i < 3; i++) {
        WorkerFixture.untilIdle(store);
        WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      }
      WorkerFixture.untilHealthy(host);
    }
  }

  /** No notification tells a worker what its own attempts leave for later. */
  @Test
  void workThatIsTriedAgain_isFoundByAHostThatWouldNotLookForAnHour() {
    AtomicInteger attempts = new AtomicInteger();
    Worker.Builder worker =
        store.worker(
            definition,
            work ->
                attempts.incrementAndGet() < 3
                    ? WorkExit.retryBeforeEffect("later")
                    : WorkExit.succeeded("sent"));
    try (Worker host = WorkerFixture.hourly(worker).start()) {
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      WorkerFixture.untilHealthy(host);
    }
  }

  @Test
  void notification_comesFromTheCallersCommit() throws SQLException {
    Worker.Builder worker = store.worker(definition, WorkerFixture.succeeding());

    try (Worker host = WorkerFixture.hourly(worker).start();
        Connection caller = store.database.runtime().getConnection()) {
      WorkerFixture.untilIdle(store);
      caller.setAutoCommit(false);
      Enqueued accepted =
          store.enqueuer().enqueue(caller, Store.request(definition, Store.SCOPE)).orElseThrow();
      caller.commit();

      WorkerFixture.untilSucceeded(store, accepted.workId());
      WorkerFixture.untilHealthy(host);
    }
  }

  @Test
  void acceptance_notifiesOnlyAnIdleHostOfWhatIsDue() throws SQLException {
    try (Connection listener = store.database.superuser().getConnection()) {
      listener.createStatement().execute("LISTEN durable_work");
      store.enqueue(definition);
      assertThat(notifications(listener)).as("no host").isEmpty();

      store.database.execute(
          """
          INSERT INTO durable.worker (worker_id, display_name, epoch, idle_until)
          VALUES (gen_random_uuid(), 'gone', gen_random_uuid(), now() - interval '1 second'),
                 (gen_random_uuid(), 'busy', gen_random_uuid(), NULL)
          """);
      store.enqueue(definition);
      assertThat(notifications(listener)).as("no idle host").isEmpty();

      store.database.execute("UPDATE durable.worker SET idle_until = now() + interval '1 hour'");
      store.enqueue(Store.SCOPE, definition, request -> request.delay(Duration.ofHours(1)));
      assertThat(notifications(listener)).as("not due").isEmpty();

      store.enqueue(definition);
      assertThat(notifications(listener))
          .extracting(PGNotification::getParameter)
          .containsExactly("");
    }
  }

  @Test
  void hostThatHasLostItsListener_takesNothingUntilItHasOneAgain() {
    GatedConnections connections =
        new GatedConnections(store.database.runtime(), name -> name.contains("presence"));
    Worker.Builder worker =
        store.builder(connections).register(Body.executor(definition, WorkerFixture.succeeding()));

    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.until(() -> store.database.queryValue(LISTENERS).equals("1"));
      connections.refuseWith(new SQLException("no more", "08006"));
      killListener();
      WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);

      UUID work = store.enqueue(definition);
      assertThat(store.state(work)).isEqualTo("ready");

      connections.open();
      WorkerFixture.until(() -> store.database.queryValue(LISTENERS).equals("1"));
      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  @Test
  void lostListener_doesNotLoseWhatWasAcceptedMeanwhile() {
    GatedConnections connections =
        new GatedConnections(store.database.runtime(), name -> name.contains("presence"));
    Worker.Builder worker =
        store.builder(connections).register(Body.executor(definition, WorkerFixture.succeeding()));

    try (Worker host = WorkerFixture.hourly(worker).start()) {
      WorkerFixture.untilIdle(store);
      connections.refuseWith(new SQLException("no more", "08006"));
      killListener();
      WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);
      UUID work = store.enqueue(definition);
      connections.open();

      WorkerFixture.untilSucceeded(store, work);
    }
  }

  @Test
  void hostThatDoesNotListen_polls() {
    Worker.Builder worker = store.worker(definition, WorkerFixture.succeeding());

    try (Worker host = WorkerFixture.quick(worker).useNotifications(false).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      assertThat(store.database.queryValue(LISTENERS)).isEqualTo("0");
      assertThat(store.database.queryValue("SELECT count(idle_until) FROM durable.worker"))
          .isEqualTo("0");
    }
  }

  /** Again when it is just reporting: its session shows another statement then. */
  private void killListener() {
    WorkerFixture.until(
        () ->
            WorkerFixture.isTrue(
                store,
                "SELECT coalesce(bool_or(pg_terminate_backend(pid, 300000)), false) FROM pg_stat_activity WHERE datname = current_database() AND btrim(query, E'\\n') = 'LISTEN durable_work'"));
  }

  private static PGNotification[] notifications(Connection listener) throws SQLException {
    listener.createStatement().execute("SELECT 1"); // what has been sent comes with the answer
    return listener.unwrap(PGConnection.class).getNotifications();
  }
}
