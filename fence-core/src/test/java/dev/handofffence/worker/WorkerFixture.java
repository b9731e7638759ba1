package dev.handofffence.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.PayloadCodec;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/** Shared contracts, executors and wait conditions for worker tests. */
final class WorkerFixture {

  static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** A poll interval longer than any test. */
  static final Duration NEVER = Duration.ofHours(1);

  /** The lease duration of a job after {@link #renewEarly}. */
  static final Duration EARLY_RENEWAL_LEASE = Duration.ofMillis(19_500);

  /** The built-in codec for strings. */
  static final PayloadCodec<String> TEXT = keyed().payloadCodec();

  private WorkerFixture() {}

  /** Shortens the poll and heartbeat intervals, for tests that wait for a poll or a heartbeat. */
  static Worker.Builder fastPolling(Worker.Builder builder) {
    return builder
        .pollInterval(Duration.ofMillis(5), Duration.ofMillis(50))
        .heartbeatInterval(Duration.ofMillis(200))
        .drainTimeout(TIMEOUT);
  }

  /**
   * Configures a worker to poll once an hour, so that a test cannot pass merely because of a
   * periodic poll.
   */
  static Worker.Builder hourlyPolling(Worker.Builder builder) {
    return fastPolling(builder).pollInterval(NEVER, NEVER);
  }

  /**
   * Closes the worker and returns whether all its calls to application code, such as executors,
   * finished before the shutdown timed out.
   */
  static boolean closesCleanly(Worker worker) {
    worker.close();
    return worker.drain(Duration.ZERO);
  }

  static WorkContract<String, String> keyed() {
    return Store.testContract(ProviderSafety.PROVIDER_KEYED);
  }

  /** Returns a contract with a one-second lease. */
  static WorkContract<String, String> shortLease(ProviderSafety safety) {
    return Store.testContract(safety, Store.SHORT_BACKOFF)
        .timeout(Duration.ofHours(1))
        .leaseDuration(Duration.ofSeconds(1));
  }

  /**
   * Makes a worker renew a job's default lease every 1.5 seconds instead of every 12 seconds. A
   * trigger cuts each 30-second lease to {@link #EARLY_RENEWAL_LEASE}. The renewal still starts 18
   * seconds before the lease expires, so unlike a short lease, this leaves a slow machine as much
   * time as any other job has.
   */
  static void renewEarly(Store store, UUID work) {
    store.database.execute(
        """
        CREATE OR REPLACE FUNCTION public.shorten_lease() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN NEW.lease_expires_at := NEW.lease_expires_at - interval '%2$s'; RETURN NEW; END $$;
        CREATE TRIGGER "shorten_lease_%1$s" BEFORE UPDATE ON durable.dispatch FOR EACH ROW
            WHEN (NEW.work_id = '%1$s' AND NEW.lease_expires_at IS DISTINCT FROM OLD.lease_expires_at)
            EXECUTE FUNCTION public.shorten_lease()
        """
            .formatted(work, keyed().leaseDuration().minus(EARLY_RENEWAL_LEASE)));
  }

  static Body<String, String> succeeding() {
    return work -> WorkExit.succeeded("sent");
  }

  /**
   * Provides executors that count down {@code running} when they start, and then block until the
   * test counts down {@code mayFinish}.
   */
  static final class BlockingExecutors {

    final CountDownLatch running = new CountDownLatch(1);
    final CountDownLatch mayFinish = new CountDownLatch(1);

    /** Returns an executor that also stops waiting when its token is canceled. */
    Body<String, String> cancelable() {
      return work -> {
        CancellationToken.Registration registration =
            work.cancellation().onCancel(mayFinish::countDown);
        running.countDown();
        mayFinish.await();
        registration.close();
        return work.cancellation().isCanceled()
            ? WorkExit.retryBeforeEffect("stopped")
            : WorkExit.succeeded("sent");
      };
    }

    /** Returns an executor that ignores cancellation. */
    Body<String, String> ignoringCancellation() {
      return work -> {
        running.countDown();
        mayFinish.await();
        return WorkExit.succeeded("sent");
      };
    }
  }

  /** Waits until the condition is true, and fails after {@link #TIMEOUT}. */
  static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(condition);
  }

  static void untilState(Worker worker, WorkerHealth.State state) {
    until(() -> worker.health().state() == state);
  }

  static void untilHealthy(Worker worker) {
    untilState(worker, WorkerHealth.State.HEALTHY);
  }

  /**
   * Waits until the worker's health matches the condition. Use this method to check several
   * properties together, because two calls of {@code health()} can return different values.
   */
  static void untilHealth(Worker worker, Predicate<WorkerHealth> condition) {
    until(() -> condition.test(worker.health()));
  }

  static void untilSucceeded(Store store, UUID work) {
    until(() -> store.state(work).equals("succeeded"));
  }

  /**
   * Waits until a worker has recorded in the database that it is idle. From then on, enqueueing a
   * job wakes that worker with a PostgreSQL {@code NOTIFY}.
   */
  static void untilIdle(Store store) {
    until(() -> isTrue(store, "SELECT count(*) > 0 FROM durable.worker WHERE idle_until > now()"));
  }

  static boolean isTrue(Store store, String query) {
    return store.database.queryValue(query).equals("t");
  }

  /** Terminates all runtime and dispatcher sessions with SQLSTATE 57P01. */
  static void killSessions(Store store) {
    store.database.execute(
        "SELECT pg_terminate_backend(pid, 300000) FROM pg_stat_activity WHERE datname = current_database() AND usename IN ('fence_it_runtime', 'fence_it_dispatcher')");
  }
}
