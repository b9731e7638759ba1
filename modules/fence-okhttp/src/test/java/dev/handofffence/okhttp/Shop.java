package dev.handofffence.okhttp;

import dev.handofffence.WorkContext;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.testing.ReusableDatabase;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** An application's database. An order is authorized until its customer withdraws. */
final class Shop implements AutoCloseable {

  private final PostgresServer server = PostgresServer.shared();
  private final ReusableDatabase reusable =
      ReusableDatabase.acquire(
          "shop",
          superuser -> WorkStore.of(superuser).deploy(),
          "CREATE TABLE orders (name text PRIMARY KEY)");

  final DataSource database = reusable.superuserPool();
  final DSLContext db = DSL.using(database, SQLDialect.POSTGRES);
  final WorkQueue queue = WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES));

  /** Returns a JDBC URL with the credentials, for another process. */
  String url() {
    return server.superuserUrl().replaceFirst("/[^/?]*[?]", "/" + reusable.name() + "?");
  }

  void authorize(String order) {
    db.execute("INSERT INTO orders VALUES (?)", order);
  }

  void withdraw(String order) {
    db.execute("DELETE FROM orders WHERE name = ?", order);
  }

  static WorkContext.Callback isAuthorized(String order) {
    return tx -> tx.fetch("SELECT 1 FROM orders WHERE name = ? FOR SHARE", order).isNotEmpty();
  }

  @Override
  public void close() {
    reusable.release();
  }
}
