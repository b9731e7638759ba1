package dev.handofffence.shop;

import static dev.handofffence.WorkExit.failedWithoutEffect;
import static dev.handofffence.WorkExit.retryBeforeEffect;
import static dev.handofffence.WorkExit.succeeded;
import static dev.handofffence.shop.SendPayout.authorizeAndRecord;
import static java.lang.System.Logger.Level.WARNING;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import javax.sql.DataSource;
import org.jooq.impl.DSL;

/**
 * A variant of {@link SendPayout} that uses a plain JDBC transaction, as shown in
 * docs/fence-execute.md.
 */
record JdbcSendPayout(DataSource dataSource, PayoutProvider provider)
    implements WorkExecutor<Payout, String> {

  private static final System.Logger LOG = System.getLogger(JdbcSendPayout.class.getName());

  WorkDefinition<Payout, String> definition() {
    return WorkDefinition.of(SendPayout.CONTRACT).execute(this);
  }

  @Override
  public WorkExit<String> execute(WorkContext<Payout, String> work) throws IOException {
    HandoffFence fence = work.fence();
    CancellationToken cancellation = work.cancellation();
    try {
      OperationResult<HandoffResult> result;
      try (Connection connection = dataSource.getConnection()) {
        connection.setAutoCommit(false);
        try {
          result =
              fence.execute(
                  connection, (tx, token) -> authorizeAndRecord(DSL.using(tx), work), cancellation);
          cancellation.throwIfCanceled(); // before the commit
          connection.commit();
        } catch (SQLException | RuntimeException e) {
          try {
            connection.rollback();
          } catch (SQLException rollbackFailure) {
            e.addSuppressed(rollbackFailure);
          }
          throw e;
        }
      }
      if (result instanceof OperationResult.Failure<HandoffResult> refused) {
        return retryBeforeEffect(refused.problem().code());
      }
      if (!result.orElseThrow().handoffPrepared()) {
        return failedWithoutEffect("payout_denied");
      }
      fence.requireCommitted(result.orElseThrow());
      cancellation.throwIfCanceled(); // before the send
    } catch (CancellationException e) {
      return retryBeforeEffect("canceled");
    } catch (SQLException | RuntimeException e) {
      LOG.log(WARNING, "Handoff failed; nothing was sent", e);
      return retryBeforeEffect("handoff_failed");
    }
    return succeeded(provider.send(work.providerKey(), work.payload()));
  }
}
