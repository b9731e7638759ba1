package dev.handofffence.worker;

import dev.handofffence.CancellationToken;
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

/** What tests of the worker host have in common. */
final class WorkerFixture {

  static final Duration PATIENCE = Duration.ofMinutes(5);

  /** So slow that whatever happens in time was not found by polling. */
  static final Duration NEVER = Duration.ofHours(1);

  private WorkerFixture() {}

  /** Options of a host that notices everything soon. */
  static Worker.Builder quick(Worker.Builder builder) {
    return builder
        .pollInterval(Duration.ofMillis(5), Duration.ofMillis(50))
        .heartbeatInterval(Duration.ofMillis(200))
        .drainTimeout(PATIENCE);
  }

  /** Polls once an hour, so only a notification can wake the worker in time. */
  static Worker.Builder hourly(Worker.Builder builder) {
    return quick(builder).pollInterval(NEVER, NEVER);
  }

  /** Closes the worker and returns whether all its calls finished in time. */
  static boolean closesCleanly(Worker worker) {
    worker.close();
    return worker.drain(Duration.ZERO);
  }

  static WorkContract<String, String> keyed() {
    return Store.definition(ProviderSafety.PROVIDER_KEYED);
  }

  /** With leases that are renewed and lost soon. */
  static WorkContract<String, String> brief(ProviderSafety safety) {
    return Store.definition(safety, Store.SOON)
        .timeout(Duration.ofHours(1))
        .leaseDuration(Duration.ofSeconds(1));
  }

  static Body<String, String> succeeding() {
    return work -> WorkExit.succeeded("sent");
  }

  /** Executors that say when they run and end when they may, or when their token fires. */
  static final class Held {

    final CountDownLatch running = new CountDownLatch(1);
    final CountDownLatch mayEnd = new CountDownLatch(1);

    Body<String, String> executors() {
      return work -> {
        CancellationToken.Registration registration =
            work.cancellation().onCancel(mayEnd::countDown);
        running.countDown();
        mayEnd.await();
        registration.close();
        return work.cancellation().isCancelled()
            ? WorkExit.retryBeforeEffect("stopped")
            : WorkExit.succeeded("sent");
      };
    }

    /** The same, but deaf to its token. */
    Body<String, String> deafExecutors() {
      return work -> {
        running.countDown();
        mayEnd.await();
        return WorkExit.succeeded("sent");
      };
    }
  }

  static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(condition);
  }

  static void untilState(Worker host, WorkerHealth.State state) {
    until(() -> host.health().state() == state);
  }

  static void untilHealthy(Worker host) {
    untilState(host, WorkerHealth.State.HEALTHY);
  }

  /** Judges one look: a second one might find the host in another step. */
  static void untilHealth(Worker host, Predicate<WorkerHealth> condition) {
    until(() -> condition.test(host.health()));
  }

  static void untilSucceeded(Store store, UUID work) {
    until(() -> store.state(work).equals("succeeded"));
  }

  /** Returns when acceptance would notify. */
  static void untilIdle(Store store) {
    until(() -> isTrue(store, "SELECT count(*) > 0 FROM durable.worker WHERE idle_until > now()"));
  }

  static boolean isTrue(Store store, String question) {
    return store.database.queryValue(question).equals("t");
  }

  /** Ends every session of the runtime and the dispatcher, as an administrator does: 57P01. */
  static void killSessions(Store store) {
    store.database.execute(
        "SELECT pg_terminate_backend(pid, 300000) FROM pg_stat_activity WHERE datname = current_database() AND usename IN ('fence_it_runtime', 'fence_it_dispatcher')");
  }
}
