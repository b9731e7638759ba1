package dev.handofffence.internal.jdbc;

import dev.handofffence.TransactionRunner;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DefaultConfiguration;

/** The default transaction runner. It has no commit listeners, so the fence can send the commit. */
public final class OwnTransactions implements TransactionRunner {

  private final DSLContext database;

  public OwnTransactions(DataSource database) {
    this.database = new DefaultConfiguration().set(database).set(SQLDialect.POSTGRES).dsl();
  }

  @Override
  public <T> T inNewTransaction(TransactionalCallable<T> body) {
    return database.transactionResult(body);
  }
}
