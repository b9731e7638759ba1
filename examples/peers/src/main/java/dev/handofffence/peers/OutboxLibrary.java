package dev.handofffence.peers;

import com.gruelbox.transactionoutbox.DefaultPersistor;
import com.gruelbox.transactionoutbox.Dialect;
import com.gruelbox.transactionoutbox.Instantiator;
import com.gruelbox.transactionoutbox.Submitter;
import com.gruelbox.transactionoutbox.ThreadLocalContextTransactionManager;
import com.gruelbox.transactionoutbox.Transaction;
import com.gruelbox.transactionoutbox.TransactionManager;
import com.gruelbox.transactionoutbox.TransactionOutbox;
import dev.handofffence.comparison.LastCheck;
import dev.handofffence.comparison.Library;
import dev.handofffence.comparison.Payment;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Shop;
import dev.handofffence.comparison.Style;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.slf4j.LoggerFactory;

/**
 * The payment job on transaction-outbox. A task runs in a transaction that has locked the task's
 * row, so it also holds the authorization's locks while it calls the provider.
 */
public abstract class OutboxLibrary extends Library {

  /** PostgreSQL's default: a frozen worker keeps its locks for as long as it is connected. */
  public static final class WithoutTimeout extends OutboxLibrary {
    public WithoutTimeout(Shop shop) {
      super(shop, "outbox_without_timeout", Duration.ZERO);
    }
  }

  /** The server ends a transaction that is idle for three leases. A freeze lasts for four. */
  public static final class WithTimeout extends OutboxLibrary {
    public WithTimeout(Shop shop) {
      super(shop, "outbox_with_timeout", LEASE.multipliedBy(3));
    }
  }

  /** The task that the outbox stores. */
  public interface Payments {
    void pay(int id, boolean looksUp);
  }

  /** A public class, because the outbox calls it by reflection. */
  public final class Task implements Payments {
    @Override
    public void pay(int id, boolean looksUp) {
      DSLContext tx =
          DSL.using(
              transactions.requireTransactionReturns(Transaction::connection), SQLDialect.POSTGRES);
      tx.execute("SET LOCAL idle_in_transaction_session_timeout = " + idleTimeout.toMillis());
      shop.run(
          id,
          () -> {
            if (looksUp) {
              shop.awaitStatedLag(id);
            }
            LastCheck lastCheck = looksUp ? Shop.startSendLimit() : () -> {};
            if (looksUp && !shop.provider().lookup(id).isEmpty()) {
              Shop.markPaid(tx, id);
            } else if (shop.check(id, () -> Shop.isAuthorized(tx, id))) {
              shop.charge(id, lastCheck);
              Shop.markPaid(tx, id);
            }
          });
    }
  }

  private final String table;
  private final Duration idleTimeout;
  private final ThreadLocalContextTransactionManager transactions;
  private final TransactionOutbox client;

  private OutboxLibrary(Shop shop, String table, Duration idleTimeout) {
    super(shop);
    this.table = table;
    this.idleTimeout = idleTimeout;
    if (!shop.pool().isRunning()) {
      // HikariCP drops requests for new connections beyond the size with which the pool started.
      shop.pool().setMaximumPoolSize(100);
    }
    transactions = TransactionManager.fromDataSource(shop.pool());
    client = outbox(task -> {}, Duration.ofSeconds(3)); // leaves its tasks to the workers
    // The outbox's migrations create only its default table.
    shop.db().execute("CREATE TABLE IF NOT EXISTS " + table + " (LIKE txno_outbox INCLUDING ALL)");
  }

  private TransactionOutbox outbox(Executor executor, Duration attemptFrequency) {
    return TransactionOutbox.builder()
        .transactionManager(transactions)
        .persistor(
            DefaultPersistor.builder().dialect(Dialect.POSTGRESQL_9).tableName(table).build())
        .instantiator(Instantiator.using(type -> new Task()))
        .submitter(Submitter.withExecutor(executor))
        .attemptFrequency(attemptFrequency)
        .build();
  }

  @Override
  protected String name() {
    return idleTimeout.isZero() ? "Outbox" : "Outbox, idle timeout";
  }

  @Override
  protected boolean supports(Change change) {
    return change != Change.CANCELED;
  }

  @Override
  protected Runnable startWorker(int threads) {
    shop.pool().setMaximumPoolSize(threads + 1); // one connection for each running task
    TransactionOutbox outbox = outbox(Executors.newFixedThreadPool(threads), LEASE);
    ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
    var polling = poller.scheduleWithFixedDelay(() -> poll(outbox), 0, 1, TimeUnit.SECONDS);
    return () -> polling.cancel(false);
  }

  private static void poll(TransactionOutbox outbox) {
    try {
      outbox.flush();
    } catch (RuntimeException e) {
      LoggerFactory.getLogger(OutboxLibrary.class).warn("Polling failed", e);
    }
  }

  @Override
  protected void enqueue(Payment payment) {
    transactions.inTransaction(
        () -> client.schedule(Payments.class).pay(payment.id(), payment.style() == Style.LOOKUP));
  }

  @Override
  protected State state(Payment payment) {
    return shop.db()
        .resultQuery(
            "SELECT blocked FROM " + table + " WHERE invocation ~ ?",
            "\"v\":" + payment.id() + "[,}]")
        .fetchOptionalInto(Boolean.class)
        .map(isBlocked -> isBlocked ? State.NEEDS_OPERATOR : State.RUNNING)
        .orElse(State.ENDED);
  }
}
