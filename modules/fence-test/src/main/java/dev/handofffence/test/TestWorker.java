package dev.handofffence.test;

import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jooq.Configuration;

/**
 * A worker that the test drives: it runs Work only inside the methods here, and they return when
 * nothing is left to do. For one thread.
 */
public interface TestWorker {

  /**
   * Returns a worker for a queue that the test has made itself, for example with the beans of a
   * framework.
   *
   * @param owner the login that owns the library's schema
   */
  static TestWorker on(WorkQueue queue, DataSource owner) {
    return new DrivenWorker(queue, owner, new StoreTime(owner));
  }

  /** Registers executors; one for the same contract takes the place of the earlier one. */
  TestWorker register(WorkExecutor<?, ?>... executors);

  /**
   * Accepts Work in a transaction of its own, runs all that is due, and returns what became of it.
   */
  <P, R> Work<P, R> run(WorkRequest<P, R> request);

  /** Runs all Work that is due, asks reconcilers and tells of ends, until nothing is left. */
  void runDue();

  /**
   * Lets time pass for the store, without waiting: retries, plans, deadlines, leases and notices
   * happen in their order, each at its time. Clocks of the application do not move.
   */
  void advance(Duration time);

  /** Returns all Work of a contract, in the order in which it was accepted. */
  <P, R> List<Work<P, R>> enqueued(WorkContract<P, R> contract);

  /** Does the same as seen from an open transaction, with what that has accepted itself. */
  <P, R> List<Work<P, R>> enqueued(Configuration transaction, WorkContract<P, R> contract);

  /**
   * Runs the request once for every refusal of the fence, every failure of the database and the
   * provider, and a crash at every point, and compares what the provider saw with what the {@link
   * dev.handofffence.ProviderSafety} of the contract allows.
   *
   * <p>The executor must be registered, call this provider, and succeed when nothing goes wrong.
   * All other Work is removed from the queue.
   *
   * @throws AssertionError names each mistake, when it was seen, and what to do about it
   */
  <P, R> void verifyFailureModes(WorkRequest<P, R> request, FakeProvider<?> provider);

  /** Does the same with a new request for each run, where the application keeps rows for each. */
  <P, R> void verifyFailureModes(Supplier<WorkRequest<P, R>> requests, FakeProvider<?> provider);
}
