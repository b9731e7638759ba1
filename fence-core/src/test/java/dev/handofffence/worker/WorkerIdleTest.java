package dev.handofffence.worker;

import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A worker requests notifications only while it is idle. */
@Timeout(300)
class WorkerIdleTest {

  private static final String IS_BUSY = "SELECT bool_and(idle_until IS NULL) FROM durable.worker";

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  @Test
  void heartbeat_extendsTheIdleMarker() {
    try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start()) {
      WorkerFixture.untilIdle(store);
      String until = store.database.queryValue("SELECT max(idle_until) FROM durable.worker");

      WorkerFixture.until(
          () ->
              WorkerFixture.isTrue(
                  store,
                  "SELECT bool_and(idle_until > '%s') FROM durable.worker".formatted(until)));
      WorkerFixture.untilHealthy(worker);
    }
  }

  @Test
  void jobEnqueuedBetweenPollAndIdleMarker_isFoundImmediately() throws Exception {
    store.database.execute(
        """
        CREATE FUNCTION public.wait() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
        BEGIN PERFORM pg_advisory_xact_lock(42); RETURN NEW; END $$;
        CREATE TRIGGER wait BEFORE UPDATE ON durable.worker FOR EACH ROW
          WHEN (NEW.idle_until IS NOT NULL) EXECUTE FUNCTION public.wait();
        """);
    try (CallerSession gate = CallerSession.open(store.database.superuser())) {
      gate.execute("SELECT pg_advisory_xact_lock(42)");
      try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start()) {
        Waits.untilWaiting(store.database, 1);
        UUID work = store.enqueue(contract);
        gate.commit();

        WorkerFixture.untilSucceeded(store, work);
        WorkerFixture.untilHealthy(worker);
      }
    }
  }

  @Test
  void workerWithoutAFreeSlot_isNotMarkedIdle() {
    WorkerFixture.BlockingExecutors blocking = new WorkerFixture.BlockingExecutors();
    Worker.Builder builder =
        store.builder().concurrency(1).register(Body.executor(contract, blocking.cancelable()));

    try (Worker worker = WorkerFixture.hourlyPolling(builder).start()) {
      WorkerFixture.untilIdle(store);
      UUID first = store.enqueue(contract);
      UUID second = store.enqueue(contract);
      WorkerFixture.until(() -> store.database.queryValue(IS_BUSY).equals("t"));
      blocking.mayFinish.countDown();

      WorkerFixture.untilSucceeded(store, first);
      WorkerFixture.untilSucceeded(store, second);
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(worker);
    }
  }

  /** PostgreSQL serializes the commits of transactions that call NOTIFY. */
  @Test
  void notificationBurst_switchesToPollingTemporarily() {
    try (Worker worker = WorkerFixture.fastPolling(newWorker()).start()) {
      WorkerFixture.untilIdle(store);

      WorkerFixture.until(
          () -> {
            store.database.execute(
                "DO $$ BEGIN FOR i IN 1..20 LOOP PERFORM pg_notify('durable_work', i::text); END LOOP; END $$");
            return store.database.queryValue(IS_BUSY).equals("t");
          });
      WorkerFixture.untilSucceeded(store, store.enqueue(contract));
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(worker);
    }
  }

  @Test
  void drainingWorker_isNotNotified() {
    try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start()) {
      WorkerFixture.untilIdle(store);
      requestDrain("now()");

      WorkerFixture.until(() -> store.database.queryValue(IS_BUSY).equals("t"));
      requestDrain("NULL");
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(worker);
    }
  }

  /** The idle marker has expired, so the enqueue sends no notification. */
  @Test
  void jobEnqueuedDuringABlockedHeartbeat_isFoundImmediately() throws Exception {
    try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start();
        CallerSession other = CallerSession.open(store.database.superuser())) {
      WorkerFixture.untilIdle(store);
      other.execute("SELECT FROM durable.worker FOR UPDATE");
      WorkerFixture.until(
          () ->
              WorkerFixture.isTrue(
                  store, "SELECT bool_and(idle_until < now()) FROM durable.worker"));
      UUID work = store.enqueue(contract);
      other.commit();

      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilHealthy(worker);
    }
  }

  @Test
  void lockedWorkerRow_doesNotBlockJobs() throws Exception {
    try (Worker worker = WorkerFixture.fastPolling(newWorker()).start();
        CallerSession other = CallerSession.open(store.database.superuser())) {
      WorkerFixture.untilIdle(store);
      other.execute("SELECT FROM durable.worker FOR UPDATE");

      for (int i = 0; i < 3; i++) {
        WorkerFixture.untilSucceeded(store, store.enqueue(contract));
      }
      other.commit();
      WorkerFixture.untilHealthy(worker);
    }
  }

  private void requestDrain(String at) {
    store.database.execute("UPDATE durable.worker SET drain_requested_at = " + at);
  }

  private Worker.Builder newWorker() {
    return store.worker(contract, WorkerFixture.succeeding());
  }
}
