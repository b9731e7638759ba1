package dev.handofffence.jta;

import org.jooq.TransactionContext;
import org.jooq.TransactionProvider;

/**
 * Implements jOOQ's nested transactions, {@code DSLContext.transaction(..)}, with savepoints. They
 * are set with SQL, because JDBC forbids its savepoint methods in a JTA transaction. One name is
 * enough: it always refers to the innermost savepoint.
 */
final class Savepoints implements TransactionProvider {

  @Override
  public void begin(TransactionContext context) {
    context.dsl().execute("savepoint fence_jta");
  }

  @Override
  public void commit(TransactionContext context) {
    context.dsl().execute("release savepoint fence_jta");
  }

  @Override
  public void rollback(TransactionContext context) {
    context.dsl().execute("rollback to savepoint fence_jta; release savepoint fence_jta");
  }
}
