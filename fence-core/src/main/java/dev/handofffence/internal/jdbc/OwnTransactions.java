package dev.handofffence.internal.jdbc;

import dev.handofffence.TransactionRunner;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DataSourceConnectionProvider;
import org.jooq.impl.DefaultConfiguration;

/** Transactions on a data source, begun and committed by jOOQ. */
public final class OwnTransactions implements TransactionRunner {

  private final Configuration configuration;
  private final Configuration anyIsolation;

  public OwnTransactions(DataSource database) {
    this.configuration =
        new DefaultConfiguration().set(new ReadCommitted(database)).set(SQLDialect.POSTGRES);
    this.anyIsolation = configuration.derive(new DataSourceConnectionProvider(database));
  }

  @Override
  public <T> T inNewTransaction(TransactionalCallable<T> body) {
    return configuration.dsl().transactionResult(body);
  }

  /**
   * Saves the round trip that checks the isolation level. The body's first statement must set it.
   */
  public <T> T withAnyIsolation(TransactionalCallable<T> body) {
    return anyIsolation.dsl().transactionResult(body);
  }

  /** Switches connections to READ COMMITTED if the pool uses another level. */
  private static final class ReadCommitted extends DataSourceConnectionProvider {

    ReadCommitted(DataSource database) {
      super(database);
    }

    @Override
    public Connection acquire() {
      Connection connection = super.acquire();
      try {
        if (connection.getTransactionIsolation() != Connection.TRANSACTION_READ_COMMITTED) {
          connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        }
        return connection;
      } catch (SQLException | RuntimeException e) {
        release(connection);
        throw new IllegalStateException("The isolation level cannot be set", e);
      }
    }
  }
}
