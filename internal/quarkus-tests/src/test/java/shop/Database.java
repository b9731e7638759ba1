package shop;

import dev.handofffence.testing.PostgresServer;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.Map;
import org.postgresql.ds.PGSimpleDataSource;

/** Gives the application an empty database. */
public final class Database implements QuarkusTestResourceLifecycleManager {

  @Override
  public Map<String, String> start() {
    PostgresServer server = PostgresServer.shared();
    var database = (PGSimpleDataSource) server.superuser(server.createDatabase());
    return Map.of(
        "quarkus.datasource.jdbc.url", database.getUrl(),
        "quarkus.datasource.username", database.getUser(),
        "quarkus.datasource.password", String.valueOf(database.getPassword()));
  }

  @Override
  public void stop() {
    PostgresServer.shared().close();
  }
}
