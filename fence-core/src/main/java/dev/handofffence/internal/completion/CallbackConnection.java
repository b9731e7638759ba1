package dev.handofffence.internal.completion;

import dev.handofffence.FenceException;
import dev.handofffence.internal.jdbc.CallersTransaction;
import java.sql.Connection;
import org.jooq.tools.jdbc.DefaultConnection;

/**
 * The connection behind a completion callback's {@code tx}, which refuses to commit or roll back.
 * The transaction has already deleted the completion event, the row that makes the callback due. If
 * the callback rolled back and then wrote again, those writes would commit while the event stayed,
 * and so be repeated on every retry. Unlike a handoff, a callback has no final checks that could
 * notice that.
 */
final class CallbackConnection extends DefaultConnection {

  CallbackConnection(Connection transaction) {
    super(transaction);
  }

  @Override
  public void commit() {
    throw refused();
  }

  @Override
  public void rollback() {
    throw refused();
  }

  @Override
  public void setAutoCommit(boolean autoCommit) {
    if (autoCommit) {
      throw refused();
    }
  }

  private static FenceException refused() {
    return CallersTransaction.unusable(
        "A completion callback must not commit or roll back its transaction. Throw an exception, or use a savepoint.");
  }
}
