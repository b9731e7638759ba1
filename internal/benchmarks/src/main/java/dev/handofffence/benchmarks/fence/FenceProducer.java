package dev.handofffence.benchmarks.fence;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.benchmarks.contender.Producer;
import dev.handofffence.benchmarks.server.Database;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Accepts in transactions of the library's own, taking turns among the scopes. */
final class FenceProducer implements Producer {

  private final HikariDataSource pool;
  private final WorkContract<String, String> job;
  private final List<WorkQueue> scopes;
  private final AtomicInteger turn = new AtomicInteger();

  FenceProducer(Database database, int threads, WorkContract<String, String> job)
      throws SQLException {
    this.job = job;
    this.pool = FenceSchema.asRuntime(database).pool(threads);
    WorkQueue queue = WorkQueue.of(pool);
    this.scopes = Contracts.scopes().stream().map(queue::scope).toList();
  }

  @Override
  public void accept(String payload) {
    next().enqueueAndCommit(Contracts.request(job, payload));
  }

  @Override
  public void enqueueAll(List<String> payloads) {
    next()
        .enqueueAllAndCommit(
            payloads.stream().map(payload -> Contracts.request(job, payload)).toList());
  }

  private WorkQueue next() {
    return scopes.get(Math.floorMod(turn.getAndIncrement(), scopes.size()));
  }

  @Override
  public void close() {
    pool.close();
  }
}
