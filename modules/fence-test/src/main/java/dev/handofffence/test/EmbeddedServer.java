package dev.handofffence.test;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.postgresql.ds.common.BaseDataSource;

/**
 * An embedded PostgreSQL server for tests, started from binaries on the class path. Durability is
 * disabled for speed.
 */
record EmbeddedServer(EmbeddedPostgres process) implements Server {

  static EmbeddedServer start() {
    try {
      return new EmbeddedServer(
          EmbeddedPostgres.builder()
              .setLocaleConfig("locale", "C")
              .setServerConfig("fsync", "off")
              .setServerConfig("synchronous_commit", "off")
              .setServerConfig("max_connections", "300")
              .setRegisterShutdownHook(false)
              .setPGStartupWait(Duration.ofMinutes(5))
              .start());
    } catch (IOException | IllegalStateException e) {
      throw new IllegalStateException(
          "Cannot start an embedded PostgreSQL. As root it runs under 'unshare -U', which needs user"
              + " namespaces; on musl it needs the alpine binaries. Alternatively, set "
              + ExternalServer.SETTING
              + " to a JDBC URL with superuser credentials.",
          e);
    }
  }

  @Override
  public void configure(BaseDataSource source) {
    source.setUrl("jdbc:postgresql://localhost:" + process.getPort() + "/postgres");
    source.setUser("postgres");
  }

  @Override
  public boolean isTemporary() {
    return true;
  }

  @Override
  public void stop() {
    try {
      process.close();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot stop the embedded PostgreSQL", e);
    }
  }
}
