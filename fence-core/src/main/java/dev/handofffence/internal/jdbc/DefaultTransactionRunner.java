package dev.handofffence.internal.jdbc;

import dev.handofffence.TransactionRunner;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DefaultConfiguration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs jOOQ transactions on a data source, for applications that configure no runner of their own.
 * Unlike a transaction manager, this runner executes no application code at commit time. The fence
 * can therefore send the COMMIT in the same round trip as the checks that follow the handoff
 * callback.
 */
public final class DefaultTransactionRunner implements TransactionRunner {

  private static final Logger LOG = LoggerFactory.getLogger(DefaultTransactionRunner.class);

  private final DSLContext database;

  public DefaultTransactionRunner(DataSource database) {
    this.database = new DefaultConfiguration().set(database).set(SQLDialect.POSTGRES).dsl();
  }

  /** Logs a warning if the application seems to use JTA but has configured no runner. */
  public static void warnIfJtaIsIgnored(TransactionRunner configured) {
    if (configured instanceof DefaultTransactionRunner && hasJta()) {
      LOG.warn(
          "JTA is on the class path, but handoffs and completion callbacks run in plain JDBC"
              + " transactions. What they write through an EntityManager or a @Transactional"
              + " method commits separately, and can be repeated. Build the queue with"
              + " transactions(JtaTransactions.of(...)) from fence-jta, or with another"
              + " TransactionRunner. See docs/transactions.md.");
    }
  }

  private static boolean hasJta() {
    try {
      ClassLoader application = Thread.currentThread().getContextClassLoader();
      Class.forName("jakarta.transaction.TransactionManager", false, application);
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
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
