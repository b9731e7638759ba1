package dev.handofffence.benchmarks.fence;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.benchmarks.contender.Ends;
import dev.handofffence.benchmarks.server.Database;
import dev.handofffence.worker.Worker;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * One job whose executor runs until this is closed, so that its fence stays bound. A worker alone
 * can bind a fence; but while the executor runs, any thread may call it.
 */
public final class LiveInvocation implements AutoCloseable {

  private static final int CONNECTIONS = 4;
  private static final WorkContract<String, String> JOB = Contracts.job(Execution.HANDOFF);

  private final HikariDataSource pool;
  private final CompletableFuture<WorkContext<String, String>> live = new CompletableFuture<>();
  private final CountDownLatch end = new CountDownLatch(1);
  private final Thread running;

  private LiveInvocation(Database database) throws SQLException {
    this.pool = FenceSchema.asRuntime(database).pool(CONNECTIONS);
    WorkQueue queue = WorkQueue.of(pool);
    queue.enqueueAndCommit(Contracts.request(JOB, "x".repeat(100)));
    Worker.Builder worker =
        Worker.builder(queue)
            .dispatcher(FenceSchema.asDispatcher(database).unpooled())
            .register(new Waiting());
    this.running = new Thread(() -> worker.runOnce(1, Duration.ofMinutes(1)), "live-invocation");
  }

  /** Enqueues a job and returns while its executor runs. */
  public static LiveInvocation open(Database database) throws Exception {
    LiveInvocation invocation = new LiveInvocation(database);
    invocation.running.start();
    invocation.live.get(1, TimeUnit.MINUTES);
    return invocation;
  }

  public WorkContext<String, String> work() {
    return live.join();
  }

  /** Returns the database as the application of this invocation sees it. */
  public static Database forApplication(Database database) {
    return FenceSchema.asRuntime(database);
  }

  @Override
  public void close() {
    end.countDown();
    Ends.join(running);
    pool.close();
  }

  private final class Waiting implements WorkExecutor<String, String> {

    @Override
    public WorkContract<String, String> contract() {
      return JOB;
    }

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) throws InterruptedException {
      live.complete(work);
      end.await();
      return WorkExit.failedWithoutEffect("measured");
    }
  }
}
