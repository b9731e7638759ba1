package dev.handofffence.test;

import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.postgresql.ds.common.BaseDataSource;

/** A running PostgreSQL. */
interface Server {

  /** Points the source to the server, with the login of its superuser. */
  void configure(BaseDataSource source);

  /** Returns whether the server ends with this JVM, and all its databases with it. */
  boolean isThrownAway();

  void stop();

  /** Starts the server that the settings ask for. */
  static Server choose(Function<String, Optional<String>> parameters) {
    String url = System.getProperty(GivenServer.SETTING, System.getenv(GivenServer.SETTING));
    if (url != null && !url.isBlank()) {
      return new GivenServer(url);
    }
    String kind = parameters.apply("fence.test.server").orElse("auto").toLowerCase(Locale.ROOT);
    return switch (kind) {
      case "embedded" -> embedded();
      case "testcontainers" -> container(parameters);
      case "auto" ->
          !isPresent("io.zonky.test.db.postgres.embedded.EmbeddedPostgres")
                  && isPresent("org.testcontainers.postgresql.PostgreSQLContainer")
              ? container(parameters)
              : embedded();
      default ->
          throw new IllegalArgumentException(
              "fence.test.server is '" + kind + "'; expected embedded, testcontainers or auto");
    };
  }

  private static Server embedded() {
    try {
      return EmbeddedServer.start();
    } catch (NoClassDefFoundError e) {
      throw new IllegalStateException(MissingServer.EMBEDDED, e);
    }
  }

  private static Server container(Function<String, Optional<String>> parameters) {
    try {
      return ContainerServer.start(parameters.apply("fence.test.image").orElse("postgres:16"));
    } catch (NoClassDefFoundError e) {
      throw new IllegalStateException(MissingServer.CONTAINER, e);
    }
  }

  private static boolean isPresent(String type) {
    try {
      Class.forName(type, false, Server.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }
}
