package dev.handofffence.test;

import dev.handofffence.postgres.LocalPostgres;
import java.util.Map;
import org.postgresql.ds.common.BaseDataSource;

/**
 * An embedded PostgreSQL server for tests, started from binaries on the class path. Durability is
 * disabled for speed.
 */
record EmbeddedServer(LocalPostgres process) implements Server {

  static EmbeddedServer start() {
    try {
      return new EmbeddedServer(LocalPostgres.launch(Map.of()));
    } catch (IllegalStateException e) {
      throw new IllegalStateException(
          "Cannot start an embedded PostgreSQL. "
              + e.getMessage()
              + "\nTo use another server, set "
              + ExternalServer.SETTING
              + " to a JDBC URL with superuser credentials.",
          e);
    }
  }

  @Override
  public void configure(BaseDataSource source) {
    source.setUrl(process.jdbcUrl("postgres", "postgres"));
    source.setPassword(process.password());
  }

  @Override
  public boolean isTemporary() {
    return true;
  }

  @Override
  public void stop() {
    process.close();
  }
}
