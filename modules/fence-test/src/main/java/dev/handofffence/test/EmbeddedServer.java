package dev.handofffence.test;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.postgresql.ds.common.BaseDataSource;

/** A server of this JVM, from the binaries on the class path. A crash may lose commits. */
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
              + " namespaces; on musl it needs the alpine binaries. Another way is "
              + GivenServer.SETTING
              + ", the URL of a PostgreSQL with the user and password of a superuser.",
          e);
    }
  }

  @Override
  public void configure(BaseDataSource source) {
    source.setUrl("jdbc:postgresql://localhost:" + process.getPort() + "/postgres");
    source.setUser("postgres");
  }

  @Override
  public boolean isThrownAway() {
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
