package dev.handofffence.worker;

import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When a host asks acceptance to notify it, and when it does without. */
@Timeout(300)
class WorkerIdleTest {

  private static final String IS_BUSY = "SELECT bool_and(idle_until IS NULL) FROM durable.worker";

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void idleHost_remainsSoByItsHeartbeats() {
    try (Worker host = WorkerFixture.hourly(runtime()).start()) {
      WorkerFixture.untilIdle(store);
      String until = store.database.queryValue("SELECT max(idle_until) FROM durable.worker");

      WorkerFixture.until(
          () ->
              WorkerFixture.isTrue(
                  store,
                  "SELECT bool_and(idle_until > '%s') FROM durable.worker".formatted(until)));
      WorkerFixture.untilHealthy(host);
    }
  }

  /** The host has looked, found nothing, and is about to say that it is idle. */
  @Test
  void workAcceptedBetweenTheLookAndTheMark_isFoundAtOnce() throws Exception {
    store.database.execute(
        """
        CREATE FUNCTION public.wait() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
        BEGIN PERFORM pg_advisory_xact_lock(42); RETURN NEW; END $$;
        CREATE TRIGGER wait BEFORE UPDATE ON durable.worker FOR EACH ROW
          WHEN (NEW.idle_until IS NOT NULL) EXECUTE FUNCTION public.wait();
        """);
    try (CallerSession gate = CallerSession.open(store.database.superuser())) {
      gate.execute("SELECT pg_advisory_xact_lock(42)");
      try (Worker host = WorkerFixture.hourly(runtime()).start()) {
        Waits.untilWaiting(store.database, 1);
        UUID work = store.enqueue(definition);
        gate.commit();

        WorkerFixture.untilSucceeded(store, work);
        WorkerFixture.untilHealthy(host);
      }
    }
  }

  @Test
  void hostWithoutAFreePlace_isBusyUntilItHasOne() {
    WorkerFixture.Held held = new WorkerFixture.Held();
    Worker.Builder worker =
        store.builder().concurrency(1).register(Body.executor(definition, held.executors()));

    try (Worker host = WorkerFixture.hourly(worker).start()) {
      WorkerFixture.untilIdle(store);
      UUID first = store.enqueue(definition);
      UUID second = store.enqueue(definition);
      WorkerFixture.until(() -> store.database.queryValue(IS_BUSY).equals("t"));
      held.mayEnd.countDown();

      WorkerFixture.untilSucceeded(store, first);
      WorkerFixture.untilSucceeded(store, second);
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(host);
    }
  }

  /** PostgreSQL commits transactions that notify one after the other. */
  @Test
  void hostThatIsNotifiedTooOften_doesWithoutForAWhile() {
    try (Worker host = WorkerFixture.quick(runtime()).start()) {
      WorkerFixture.untilIdle(store);

      WorkerFixture.until(
          () -> {
            store.database.execute(
                "DO $$ BEGIN FOR i IN 1..20 LOOP PERFORM pg_notify('durable_work', i::text); END LOOP; END $$");
            return store.database.queryValue(IS_BUSY).equals("t");
          });
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(host);
    }
  }

  @Test
  void drainingHost_isNotNotified() {
    try (Worker host = WorkerFixture.hourly(runtime()).start()) {
      WorkerFixture.untilIdle(store);
      requestDrain("now()");

      WorkerFixture.until(() -> store.database.queryValue(IS_BUSY).equals("t"));
      requestDrain("NULL");
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(host);
    }
  }

  /** Acceptance took the host for dead, and notified nothing. */
  @Test
  void workAcceptedWhileAReportWasHeldUp_isFoundAtOnce() throws Exception {
    try (Worker host = WorkerFixture.hourly(runtime()).start();
        CallerSession other = CallerSession.open(store.database.superuser())) {
      WorkerFixture.untilIdle(store);
      other.execute("SELECT FROM durable.worker FOR UPDATE");
      WorkerFixture.until(
          () ->
              WorkerFixture.isTrue(
                  store, "SELECT bool_and(idle_until < now()) FROM durable.worker"));
      UUID work = store.enqueue(definition);
      other.commit();

      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilHealthy(host);
    }
  }

  /** A person who has the worker's row locked must not keep it from its Work. */
  @Test
  void lockedRow_holdsUpNoWork() throws Exception {
    try (Worker host = WorkerFixture.quick(runtime()).start();
        CallerSession other = CallerSession.open(store.database.superuser())) {
      WorkerFixture.untilIdle(store);
      other.execute("SELECT FROM durable.worker FOR UPDATE");

      for (int i = 0; i < 3; i++) {
        WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      }
      other.commit();
      WorkerFixture.untilHealthy(host);
    }
  }

  private void requestDrain(String at) {
    store.database.execute("UPDATE durable.worker SET drain_requested_at = " + at);
  }

  private Worker.Builder runtime() {
    return store.worker(definition, WorkerFixture.succeeding());
  }
}
