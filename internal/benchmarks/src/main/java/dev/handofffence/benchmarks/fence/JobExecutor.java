package dev.handofffence.benchmarks.fence;

import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.benchmarks.contender.JobBody;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Hands off, or not, and notes that it ran. */
record JobExecutor(
    WorkContract<String, String> contract, Execution execution, DataSource database, JobBody body)
    implements WorkExecutor<String, String> {

  private static final String RESULT = "done";

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) throws SQLException {
    return switch (execution) {
      case HANDOFF ->
          work.handOff(
                  tx ->
                      tx.connectionResult(same -> ApplicationTables.authorizeAndRecord(same, work)))
              .thenSend(key -> run(work));
      case TRANSACTION -> decide(work) ? succeeded(work) : WorkExit.retryBeforeEffect("refused");
      case PLAIN -> succeeded(work);
      case STRICT -> {
        run(work);
        yield WorkExit.failedWithoutEffect(RESULT);
      }
    };
  }

  private WorkExit<String> succeeded(WorkContext<String, String> work) {
    return WorkExit.succeeded(run(work));
  }

  private String run(WorkContext<String, String> work) {
    body.run(work.payload());
    return RESULT;
  }

  private boolean decide(WorkContext<String, String> work) throws SQLException {
    try (Connection transaction = database.getConnection()) {
      transaction.setAutoCommit(false);
      boolean authorized = ApplicationTables.authorizeAndRecord(transaction, work);
      transaction.commit();
      return authorized;
    }
  }
}
