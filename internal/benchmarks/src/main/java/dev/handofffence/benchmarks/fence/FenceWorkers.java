package dev.handofffence.benchmarks.fence;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.benchmarks.contender.JobBody;
import dev.handofffence.benchmarks.contender.Workers;
import dev.handofffence.benchmarks.server.Database;
import dev.handofffence.worker.Worker;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** A worker with its standard options. */
final class FenceWorkers implements Workers {

  /** Those that a worker keeps to itself, and one to spare. */
  private static final int OWN_CONNECTIONS = 6;

  private final HikariDataSource pool;
  private final HikariDataSource dispatcher;
  private final Worker.Builder builder;
  private @Nullable Worker worker;

  FenceWorkers(
      Database database,
      int workers,
      WorkContract<String, String> job,
      Execution execution,
      JobBody body)
      throws SQLException {
    this.pool =
        FenceSchema.asRuntime(database)
            .pool(OWN_CONNECTIONS + (execution.hasTransaction() ? workers : 0));
    this.dispatcher = FenceSchema.asDispatcher(database).pool(1);
    this.builder =
        Worker.builder(WorkQueue.of(pool))
            .dispatcher(dispatcher)
            .register(new JobExecutor(job, execution, pool, body))
            .concurrency(workers);
  }

  @Override
  public void start() {
    worker = builder.start();
  }

  @Override
  public void close() {
    if (worker != null) {
      worker.close();
    }
    pool.close();
    dispatcher.close();
  }
}
