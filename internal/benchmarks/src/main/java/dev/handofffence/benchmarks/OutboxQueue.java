package dev.handofffence.benchmarks;

import com.gruelbox.transactionoutbox.Dialect;
import com.gruelbox.transactionoutbox.Instantiator;
import com.gruelbox.transactionoutbox.Persistor;
import com.gruelbox.transactionoutbox.Submitter;
import com.gruelbox.transactionoutbox.ThreadLocalContextTransactionManager;
import com.gruelbox.transactionoutbox.Transaction;
import com.gruelbox.transactionoutbox.TransactionManager;
import com.gruelbox.transactionoutbox.TransactionOutbox;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jooq.impl.DSL;

/**
 * Runs the benchmark's jobs on transaction-outbox, on its cheapest path: the process that commits a
 * task runs it from memory, so nothing is polled.
 */
public final class OutboxQueue implements JobQueue {

  /** The stored task. It is public, because the outbox creates a proxy for it. */
  public interface Payments {
    void pay(int order) throws SQLException;
  }

  /** It is public, because the outbox calls it by reflection. */
  public final class Task implements Payments {
    /** The ledger row must commit before the charge, so it needs a second connection. */
    @Override
    public void pay(int order) throws SQLException {
      shop.startTimer(order);
      shop.inTransaction(connection -> shop.authorize(connection, order));
      shop.charge(order);
      shop.markPaid(transactions.requireTransactionReturns(Transaction::connection), order);
    }
  }

  private final Shop shop;
  private final ThreadLocalContextTransactionManager transactions;
  private final TransactionOutbox outbox;

  /** With {@link Settings#TUNED}, holds the committed tasks until the worker starts. */
  private final Queue<Runnable> backlog = new ConcurrentLinkedQueue<>();

  OutboxQueue(Shop shop, Settings settings) {
    this.shop = shop;
    this.transactions = TransactionManager.fromDataSource(shop.pool);
    var builder =
        TransactionOutbox.builder()
            .transactionManager(transactions)
            .persistor(Persistor.forDialect(Dialect.POSTGRESQL_9))
            .instantiator(Instantiator.using(type -> new Task()));
    if (settings == Settings.TUNED) {
      builder = builder.submitter(Submitter.withExecutor(backlog::add));
    }
    this.outbox = builder.build();
    shop.db.execute("TRUNCATE txno_outbox");
  }

  /** The outbox manages the transaction. The hook runs before the one that submits the task. */
  @Override
  public void checkout(Shop shop, int order) throws SQLException {
    transactions.inTransactionThrows(tx -> {
      tx.addPostCommitHook(() -> shop.orderCommitted(order));
      shop.insertOrder(tx.connection(), order);
      enqueue(tx.connection(), order);
    });
  }

  /** Works only in a transaction of the outbox, which it finds through the current thread. */
  @Override
  public void enqueue(Connection transaction, int order) throws SQLException {
    outbox.schedule(Payments.class).pay(order);
  }

  @Override
  public void enqueueAll(List<Integer> orders) {
    try {
      transactions.inTransactionThrows(tx -> {
        for (int order : orders) {
          enqueue(tx.connection(), order);
        }
      });
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public int size() {
    return shop.db.fetchCount(DSL.table("txno_outbox"));
  }

  @Override
  public String unfinishedJobs() {
    return "SELECT 1 FROM txno_outbox";
  }

  /** Runs the backlog. With the default settings there is none, because tasks start at once. */
  @Override
  public AutoCloseable startWorker() {
    if (backlog.isEmpty()) {
      return () -> {};
    }
    shop.db.execute("ANALYZE txno_outbox");
    ExecutorService threads = Executors.newFixedThreadPool(shop.workload.concurrency());
    backlog.forEach(threads::execute);
    return () -> {
      threads.shutdown();
      threads.awaitTermination(1, TimeUnit.MINUTES);
    };
  }
}
