package dev.handofffence.jta;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.TransactionRunner;
import jakarta.persistence.EntityManager;
import jakarta.transaction.TransactionManager;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.DSLContext;

/**
 * Runs handoffs and completion callbacks in JTA transactions, and lets {@code enqueue} join the
 * current one. An {@code EntityManager} or a {@code Transactional} service that a callback calls
 * then commits or rolls back with the callback. Immutable and thread-safe.
 *
 * <pre>{@code
 * WorkQueue.builder(dataSource, JtaTransactions.of(transactionManager, db).jpa(entityManager))
 *     .build();
 * }</pre>
 *
 * <p>The transaction manager's default timeout applies to each transaction. The queue's database
 * must be the transaction's only resource, because two-phase commit is not supported.
 */
public sealed interface JtaTransactions extends TransactionRunner permits DefaultJtaTransactions {

  /**
   * Creates a runner. Opens no connection.
   *
   * @param manager the application's transaction manager
   * @param db the application's context, whose configuration callbacks receive. Its data source
   *     must be the queue's, and must enlist its connections in the current transaction; otherwise,
   *     every enqueue, handoff and callback fails with {@link Problem#TRANSACTION_REQUIRED}.
   * @return a runner for {@link dev.handofffence.WorkQueue#builder(DataSource, TransactionRunner)}
   * @throws FenceException {@link Problem#INVALID_REQUEST} unless the context was created from a
   *     data source, with the PostgreSQL dialect
   */
  static JtaTransactions of(TransactionManager manager, DSLContext db) {
    return new DefaultJtaTransactions(manager, db, List.of());
  }

  /**
   * Adds a persistence context. It is flushed after each callback, so that its writes precede the
   * fence's last check of the claim. Call this method for each persistence unit that callbacks use.
   *
   * @param entityManager a transaction-scoped entity manager, as the container injects it
   * @return a new runner
   */
  @CheckReturnValue
  JtaTransactions jpa(EntityManager entityManager);

  /**
   * {@return the current thread's JTA transaction, unless it has committed}
   *
   * @throws FenceException {@link Problem#TRANSACTION_REQUIRED} if the transaction is completing or
   *     was rolled back, as after a timeout, or if the data source does not join it
   */
  @Override
  Optional<Configuration> current();
}
