package dev.handofffence.worker;

import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkQueue;
import dev.handofffence.internal.worker.WorkerBuilder;
import java.time.Duration;
import java.util.concurrent.Executor;
import javax.sql.DataSource;

/**
 * Runs Work in this process until it is closed. Thread-safe.
 *
 * <p>It keeps four connections of the queue's data source and one of the dispatcher's as long as it
 * lives. Each executor needs one more for its handoff.
 */
public interface Worker extends AutoCloseable {

  /** Begins the set-up of a worker for the Work of a queue. */
  static Builder builder(WorkQueue queue) {
    return new WorkerBuilder(queue);
  }

  /** Returns how the worker is, for a readiness check: it needs no database. */
  WorkerHealth health();

  /**
   * Takes no more Work and waits for the attempts that run.
   *
   * @return whether all of them have ended in time
   */
  boolean drain(Duration patience);

  /** Drains, then fires the tokens of what still runs; bounded even while the database is away. */
  @Override
  void close();

  /** Collects the settings of a worker. Not thread-safe. */
  interface Builder {

    /**
     * Registers executors: the worker runs the Work of their contracts, and no other.
     *
     * @throws dev.handofffence.FenceException DUR100 when a contract has an executor already, or
     *     tells its end to an executor that is no {@link dev.handofffence.WorkCompletionHandler}
     */
    Builder register(WorkExecutor<?, ?>... executors);

    /**
     * Sets how many attempts may run at once, 1 to 1,000. By default four for each processor, or as
     * many as the pool of the queue has connections for.
     */
    Builder concurrency(int attempts);

    /** Sets the threads of the attempts; by default virtual ones where the JDK has them. */
    Builder threadPool(Executor threads);

    /**
     * Sets the login that looks for Work in all scopes, in a hardened set-up; the queue's by
     * default.
     */
    Builder dispatcher(DataSource login);

    /** Sets the name that operators see; the process id by default. */
    Builder name(String name);

    /** Sets the pauses while there is no Work; 20 ms to 2 s by default. */
    Builder pollInterval(Duration shortest, Duration longest);

    /**
     * Sets whether notifications of new Work cut pauses short; true by default. They need sessions:
     * say false behind a pooler in transaction mode.
     */
    Builder useNotifications(boolean value);

    /** Sets how long {@link Worker#close} lets attempts end by themselves; 30 s by default. */
    Builder drainTimeout(Duration timeout);

    /** Sets how long attempts then have after their tokens were fired; 10 s by default. */
    Builder stopTimeout(Duration timeout);

    /** Starts the worker. It connects by itself, also when the database comes up later. */
    Worker start();

    /**
     * Runs what is due on this thread and returns, for processes that something else activates. It
     * also asks reconcilers and tells of ends.
     *
     * @param maxWorks 1 to 10,000
     * @param maxTime no attempt begins later than this
     */
    RunResult runOnce(int maxWorks, Duration maxTime);
  }
}
