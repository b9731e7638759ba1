package dev.handofffence.worker;

import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.fixture.WorkerFixture;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a worker requests notifications of new jobs only while it is idle. It requests
 * notifications by setting its idle marker, the {@code idle_until} column of its row in {@code
 * durable.worker}. The marker expires unless the worker's heartbeat extends it.
 */
@Timeout(300)
@Tag("slow")
class WorkerIdleTest {

  private static final String NO_WORKER_IS_IDLE =
      "SELECT bool_and(idle_until IS NULL) FROM durable.worker";

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  @Test
  void heartbeat_extendsTheIdleMarker() {
    try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start()) {
      WorkerFixture.untilIdle(store);
      String until = store.database.queryValue("SELECT max(idle_until) FROM durable.worker");

      WorkerFixture.until(() ->
          WorkerFixture.isTrue(
              store, "SELECT bool_and(idle_until > '%s') FROM durable.worker".formatted(until)));
      WorkerFixture.untilHealthy(worker);
    }
  }

  /**
   * A trigger blocks the worker just before it sets its idle marker. No notification is sent for a
   * job that is enqueued at this point, so the worker must poll again after setting the marker.
   */
  @Test
  void jobEnqueuedBetweenPollAndIdleMarker_isFoundImmediately() throws Exception {
    store.database.execute(
        """
        CREATE FUNCTION public.wait() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
        BEGIN PERFORM pg_advisory_xact_lock(42); RETURN NEW; END $$;
        CREATE TRIGGER wait BEFORE UPDATE ON durable.worker FOR EACH ROW
          WHEN (NEW.idle_until IS NOT NULL) EXECUTE FUNCTION public.wait();
        """);
    try (CallerSession lockHolder = CallerSession.open(store.database.superuser())) {
      lockHolder.execute("SELECT pg_advisory_xact_lock(42)");
      try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start()) {
        Waits.untilWaiting(store.database, 1);
        UUID work = store.enqueue(contract);
        lockHolder.commit();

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
      WorkerFixture.until(() -> store.database.queryValue(NO_WORKER_IS_IDLE).equals("t"));
      blocking.mayFinish.countDown();

      WorkerFixture.untilSucceeded(store, first);
      WorkerFixture.untilSucceeded(store, second);
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(worker);
    }
  }

  /**
   * Under load, polling is cheaper than a notification for each job. A worker that receives many
   * notifications therefore clears its idle marker for a while and polls instead.
   */
  @Test
  void notificationBurst_switchesToPollingTemporarily() {
    try (Worker worker = WorkerFixture.fastPolling(newWorker()).start()) {
      WorkerFixture.untilIdle(store);

      WorkerFixture.until(() -> {
        store.database.execute(
            "DO $$ BEGIN FOR i IN 1..20 LOOP PERFORM pg_notify('durable_work', i::text); END LOOP; END $$");
        return store.database.queryValue(NO_WORKER_IS_IDLE).equals("t");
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
      setDrainRequestedAt("now()");

      WorkerFixture.until(() -> store.database.queryValue(NO_WORKER_IS_IDLE).equals("t"));
      setDrainRequestedAt("NULL");
      WorkerFixture.untilIdle(store);
      WorkerFixture.untilHealthy(worker);
    }
  }

  /**
   * A row lock blocks the heartbeat until the idle marker expires, so enqueueing sends no
   * notification. The worker must poll as soon as the heartbeat resumes.
   */
  @Test
  void jobEnqueuedDuringABlockedHeartbeat_isFoundImmediately() throws Exception {
    try (Worker worker = WorkerFixture.hourlyPolling(newWorker()).start();
        CallerSession other = CallerSession.open(store.database.superuser())) {
      WorkerFixture.untilIdle(store);
      other.execute("SELECT FROM durable.worker FOR UPDATE");
      WorkerFixture.until(() ->
          WorkerFixture.isTrue(store, "SELECT bool_and(idle_until < now()) FROM durable.worker"));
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

  private void setDrainRequestedAt(String sqlValue) {
    store.database.execute("UPDATE durable.worker SET drain_requested_at = " + sqlValue);
  }

  private Worker.Builder newWorker() {
    return store.worker(contract, WorkerFixture.succeeding());
  }
}
