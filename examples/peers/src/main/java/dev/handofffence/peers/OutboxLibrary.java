package dev.handofffence.peers;

import com.gruelbox.transactionoutbox.Dialect;
import com.gruelbox.transactionoutbox.Instantiator;
import com.gruelbox.transactionoutbox.Persistor;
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
public final class OutboxLibrary extends Library {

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
      shop.run(
          id,
          () -> {
            LastCheck lastCheck = looksUp ? Shop.startSendLimit() : () -> {};
            if (looksUp && shop.provider().lookup(id).isPresent()) {
              Shop.markPaid(tx, id);
            } else if (shop.check(id, () -> Shop.isAuthorized(tx, id))) {
              shop.charge(id, lastCheck);
              Shop.markPaid(tx, id);
            }
          });
    }
  }

  private final ThreadLocalContextTransactionManager transactions;
  private final TransactionOutbox client;

  public OutboxLibrary(Shop shop) {
    super(shop);
    transactions = TransactionManager.fromDataSource(shop.pool());
    client = outbox(task -> {}, Duration.ofSeconds(3)); // leaves its tasks to the workers
  }

  private TransactionOutbox outbox(Executor executor, Duration attemptFrequency) {
    return TransactionOutbox.builder()
        .transactionManager(transactions)
        .persistor(Persistor.forDialect(Dialect.POSTGRESQL_9))
        .instantiator(Instantiator.using(type -> new Task()))
        .submitter(Submitter.withExecutor(executor))
        .attemptFrequency(attemptFrequency)
        .build();
  }

  @Override
  protected String name() {
    return "Outbox";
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
            "SELECT blocked FROM txno_outbox WHERE invocation ~ ?",
            "\"v\":" + payment.id() + "[,}]")
        .fetchOptionalInto(Boolean.class)
        .map(isBlocked -> isBlocked ? State.NEEDS_OPERATOR : State.RUNNING)
        .orElse(State.ENDED);
  }
}
