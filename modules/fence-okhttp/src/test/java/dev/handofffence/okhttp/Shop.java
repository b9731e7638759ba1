package dev.handofffence.okhttp;

import dev.handofffence.WorkContext;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** An application's database. An order is authorized until its customer withdraws. */
final class Shop implements AutoCloseable {

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase();

  final DataSource database = server.superuser(name);
  final DSLContext db = DSL.using(database, SQLDialect.POSTGRES);
  final WorkQueue queue;

  Shop() {
    WorkStore.of(database).deploy();
    db.execute("CREATE TABLE orders (name text PRIMARY KEY)");
    queue = WorkQueue.of(database);
  }

  /** Returns a JDBC URL with the credentials, for another process. */
  String url() {
    return server.superuserUrl().replaceFirst("/[^/?]*[?]", "/" + name + "?");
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
    server.dropDatabase(name);
  }
}
