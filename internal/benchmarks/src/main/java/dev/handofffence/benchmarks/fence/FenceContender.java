package dev.handofffence.benchmarks.fence;

import dev.handofffence.WorkContract;
import dev.handofffence.benchmarks.contender.Contender;
import dev.handofffence.benchmarks.contender.JobBody;
import dev.handofffence.benchmarks.contender.Producer;
import dev.handofffence.benchmarks.contender.Seedable;
import dev.handofffence.benchmarks.contender.Workers;
import dev.handofffence.benchmarks.server.Database;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;

/** Work in several scopes, with history, permits and row-level security. */
public final class FenceContender implements Contender, Seedable {

  private final Execution execution;
  private final WorkContract<String, String> job;

  public FenceContender(Execution execution) {
    this.execution = execution;
    this.job = Contracts.job(execution);
  }

  @Override
  public void createSchema(DataSource superuser) throws SQLException, IOException {
    FenceSchema.create(superuser);
  }

  @Override
  public Producer openProducer(Database database, int threads) throws SQLException {
    return new FenceProducer(database, threads, job);
  }

  @Override
  public Workers openWorkers(Database database, int workers, JobBody body) throws SQLException {
    return new FenceWorkers(database, workers, job, execution, body);
  }

  @Override
  public List<String> finished() {
    return FenceSeed.FINISHED;
  }

  @Override
  public List<String> pending() {
    return FenceSeed.PENDING;
  }

  @Override
  public List<String> pendingOfOneTenant() {
    return FenceSeed.PENDING_OF_ONE;
  }

  /** A job has a dispatch row until it has ended. */
  @Override
  public String unfinishedQuery() {
    return "SELECT EXISTS (SELECT FROM durable.dispatch)";
  }
}
