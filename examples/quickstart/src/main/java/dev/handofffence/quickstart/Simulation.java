package dev.handofffence.quickstart;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.postgres.LocalPostgres;
import dev.handofffence.quickstart.ChargeCard.Charge;
import dev.handofffence.store.WorkStore;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.util.PasswordUtil;

/** What the stories need: the shop and its database, the provider, and one worker process. */
final class Simulation implements AutoCloseable {

  private static final Duration PATIENCE =
      Duration.ofMinutes(2).plus(ChargeCard.LEASE.multipliedBy(3));

  final Breakpoints breakpoints = new Breakpoints();
  final HikariDataSource database;
  final Shop shop;
  final WorkOperator operator;

  private final ProviderServer provider;
  private Process worker;
  private int lastOrder;

  Simulation(LocalPostgres server) throws IOException {
    database = createDatabase(server);
    WorkStore.of(database).deploy();
    DSLContext db = DSL.using(database, SQLDialect.POSTGRES);
    shop = new Shop(db, WorkQueue.of(db));
    shop.createTable();
    operator = WorkOperator.of(database);
    provider = new ProviderServer(breakpoints);
    worker = WorkerMain.start(database, provider.url());
  }

  /** Creates a role and its database, as in docs/getting-started.md. */
  private static HikariDataSource createDatabase(LocalPostgres server) {
    DSLContext admin = DSL.using(server.dataSource("postgres", "postgres"), SQLDialect.POSTGRES);
    String password = PasswordUtil.encodeScramSha256(server.password().toCharArray());
    admin.execute(
        """
        CREATE ROLE shop LOGIN PASSWORD '%s';
        ALTER ROLE shop SET lock_timeout = '10s';
        ALTER ROLE shop SET statement_timeout = '30s';
        ALTER ROLE shop SET idle_in_transaction_session_timeout = '60s';
        ALTER ROLE shop SET synchronous_commit = on
        """
            .formatted(password));
    admin.execute("CREATE DATABASE shop OWNER shop");
    HikariDataSource database = new HikariDataSource();
    database.setJdbcUrl(server.jdbcUrl("shop", "shop"));
    database.setPassword(server.password());
    database.setMinimumIdle(1);
    return database;
  }

  /** Places an order with a card of its own, and returns the order's ID. */
  String placeOrder() {
    WorkRequest<Charge, String> payment = nextPayment(true);
    shop.placeOrder(payment);
    return payment.key();
  }

  /** Returns the payment for another order, with what an operator would search for. */
  WorkRequest<Charge, String> nextPayment(boolean isCardValid) {
    int number = ++lastOrder;
    String order = "order-" + number;
    String customer = "customer" + number + "@example.com";
    long dollars = 10 + 7L * number;
    String card = isCardValid ? cardOf(order) : ProviderServer.EXPIRED_CARD;
    return ChargeCard.CONTRACT
        .request(order, new Charge(card, dollars * 100))
        .description(dollars + " USD from " + customer)
        .label("customer", customer);
  }

  private static String cardOf(String order) {
    return "card-for-" + order;
  }

  /** Returns how often the provider has charged for an order. */
  long charges(String order) {
    return provider.chargesOf(cardOf(order));
  }

  /** Returns what the library knows about an order's payment. */
  WorkView job(String order) {
    return operator.list(WorkFilter.byKey(order), 1).get(0);
  }

  /** Ends the worker's process as a crash would, without letting it clean up. */
  void killWorker() {
    worker.destroyForcibly().onExit().join();
  }

  void startNewWorker() throws IOException {
    worker = WorkerMain.start(database, provider.url());
  }

  /**
   * Waits for something that takes a few seconds.
   *
   * @param event what is awaited, in words that follow "waiting until"
   * @throws GaveUpException if the worker exits, or the wait takes minutes
   */
  void await(String event, BooleanSupplier hasHappened) {
    long start = System.nanoTime();
    while (!hasHappened.getAsBoolean()) {
      if (System.nanoTime() - start > PATIENCE.toNanos()) {
        throw new GaveUpException(event, "That did not happen in " + PATIENCE.toSeconds() + " s.");
      }
      pause(event);
    }
  }

  /** Waits briefly before another look, and throws if the worker has exited. */
  void pause(String event) {
    try {
      if (worker.waitFor(100, TimeUnit.MILLISECONDS)) {
        throw new GaveUpException(
            event, "The worker exited with status " + worker.exitValue() + ".");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new GaveUpException(event, "The demo was interrupted.");
    }
  }

  @Override
  public void close() {
    killWorker();
    provider.close();
    database.close();
  }
}
