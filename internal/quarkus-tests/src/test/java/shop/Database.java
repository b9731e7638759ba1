package shop;

import dev.handofffence.testing.PostgresServer;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.Map;
import javax.sql.DataSource;
import org.eclipse.microprofile.config.ConfigProvider;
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

  /** Connects to the application's database without its pool and without JTA. */
  static DataSource unpooled() {
    PGSimpleDataSource plain = new PGSimpleDataSource();
    plain.setUrl(setting("jdbc.url"));
    plain.setUser(setting("username"));
    plain.setPassword(setting("password"));
    return plain;
  }

  private static String setting(String name) {
    return ConfigProvider.getConfig().getValue("quarkus.datasource." + name, String.class);
  }
}
