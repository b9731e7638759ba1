package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.CUSTOMER;
import static dev.handofffence.shop.db.Tables.ORDERS;

import dev.handofffence.WorkQueue;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** A fresh database of the shop. Customer 1 may be charged, customer 2 may not. */
final class ShopDatabase implements AutoCloseable {

  static final int CUSTOMER_1 = 1;
  static final int CUSTOMER_2 = 2;

  private static final String LOGIN = "fence_shop";
  private static final String PASSWORD = "only-for-tests";

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase("shop", ShopDatabase::deploy);
  final DataSource login = login(name);
  final DSLContext db = DSL.using(login, SQLDialect.POSTGRES);
  final WorkQueue queue = WorkQueue.of(login);
  final Orders orders = new Orders(db, queue);

  ShopDatabase() {
    server.recordSession(login);
  }

  /** Returns the login of the shop: the only one, and no superuser. */
  static DataSource login(String database) {
    return PostgresServer.shared().dataSource(database, LOGIN, PASSWORD);
  }

  /** Creates the role of the shop and lets it run migrations. */
  static DataSource createLogin(DataSource superuser) {
    DSLContext admin = DSL.using(superuser, SQLDialect.POSTGRES);
    admin.execute(
        """
        DO $$
          BEGIN
            CREATE ROLE %1$s LOGIN PASSWORD '%2$s';
            ALTER ROLE %1$s SET synchronous_commit = on; -- test servers have it off
          EXCEPTION
            WHEN duplicate_object OR unique_violation THEN NULL;
          END
        $$
        """
            .formatted(LOGIN, PASSWORD));
    admin.execute("GRANT CREATE ON SCHEMA public TO " + LOGIN);
    String database = admin.fetchSingle("SELECT current_database()").get(0, String.class);
    admin.execute("GRANT CREATE ON DATABASE " + database + " TO " + LOGIN);
    return login(database);
  }

  private static void deploy(DataSource superuser) throws SQLException {
    DataSource login = createLogin(superuser);
    Shop.deploy(login);
    DSLContext shop = DSL.using(login, SQLDialect.POSTGRES);
    shop.insertInto(CUSTOMER).values(CUSTOMER_1, true).values(CUSTOMER_2, false).execute();
    // Each row is one time that an order was told.
    shop.execute("CREATE TABLE told (order_id uuid, payment text)");
    shop.execute(
        "CREATE RULE told AS ON UPDATE TO orders DO ALSO INSERT INTO told VALUES (NEW.id, NEW.payment)");
  }

  String name() {
    return name;
  }

  /** Lets a worker run what is due, tell of ends, and stop. */
  void runOnce(PaymentProvider provider) {
    Worker.builder(queue).register(new ChargeCard(provider)).runOnce(100, Duration.ofMinutes(5));
  }

  /**
   * Lets other workers run the Work of a worker that is dead or frozen, until an order has been
   * told. Each round lets the time pass that leases and pauses take.
   */
  void takeOver(UUID order, PaymentProvider provider) {
    for (int round = 0; round < 10 && payment(order) == null; round++) {
      passTime();
      runOnce(provider);
    }
  }

  /** Lets the time pass that leases and pauses take. */
  void passTime() {
    DSLContext admin = DSL.using(server.superuser(name), SQLDialect.POSTGRES);
    admin.execute(
        "UPDATE durable.dispatch SET lease_expires_at = clock_timestamp() - interval '1 second'"
            + " WHERE state = 'leased'");
    admin.execute("UPDATE durable.dispatch SET due_at = clock_timestamp() WHERE state = 'ready'");
  }

  /** Returns how the payment of an order ended, as the order knows it; null until then. */
  String payment(UUID order) {
    return db.fetchValue(ORDERS.PAYMENT, ORDERS.ID.eq(order));
  }

  String reference(UUID order) {
    return db.fetchValue(ORDERS.REFERENCE, ORDERS.ID.eq(order));
  }

  /** Returns what an order was told, once for each time. */
  List<String> told(UUID order) {
    return db.fetch("SELECT payment FROM told WHERE order_id = ?", order)
        .getValues(0, String.class);
  }

  @Override
  public void close() {
    server.dropDatabase(name);
  }
}
