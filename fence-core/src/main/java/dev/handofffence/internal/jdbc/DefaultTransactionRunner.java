package dev.handofffence.internal.jdbc;

import dev.handofffence.TransactionRunner;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DefaultConfiguration;

/**
 * Runs jOOQ transactions on a data source, for applications that configure no runner of their own.
 * Unlike a transaction manager, this runner executes no application code at commit time. The fence
 * can therefore send the COMMIT in the same round trip as the checks that follow the handoff
 * callback.
 */
public final class DefaultTransactionRunner implements TransactionRunner {

  private final DSLContext database;

  public DefaultTransactionRunner(DataSource database) {
    this.database = new DefaultConfiguration().set(database).set(SQLDialect.POSTGRES).dsl();
  }

  @Override
  public <T> T inNewTransaction(TransactionalCallable<T> body) {
    return database.transactionResult(body);
  }

  @Override
  public boolean allowsEarlyCommit(Configuration transaction) {
    return true;
  }
}
