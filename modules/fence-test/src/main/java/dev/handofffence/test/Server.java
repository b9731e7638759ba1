package dev.handofffence.test;

import dev.handofffence.postgres.PackagedBinaries;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.postgresql.ds.common.BaseDataSource;

/** A running PostgreSQL server on which the test kit creates its databases. */
interface Server {

  /** Configures the data source with the server's address and superuser credentials. */
  void configure(BaseDataSource source);

  /** Returns whether the server and its databases are discarded when the JVM exits. */
  boolean isTemporary();

  void stop();

  /**
   * Returns an existing server if the system property or environment variable {@code
   * FENCE_TEST_JDBC_URL} is set. Otherwise, starts the server that the JUnit configuration
   * parameters select.
   */
  static Server choose(Function<String, Optional<String>> parameters) {
    String url = System.getProperty(ExternalServer.SETTING, System.getenv(ExternalServer.SETTING));
    if (url != null && !url.isBlank()) {
      return new ExternalServer(url);
    }
    String kind = parameters.apply("fence.test.server").orElse("auto").toLowerCase(Locale.ROOT);
    return switch (kind) {
      case "embedded" -> embedded();
      case "testcontainers" -> container(parameters);
      case "auto" ->
          !PackagedBinaries.areAvailable()
                  && isPresent("org.testcontainers.postgresql.PostgreSQLContainer")
              ? container(parameters)
              : embedded();
      default ->
          throw new IllegalArgumentException(
              "fence.test.server is '" + kind + "'; expected embedded, testcontainers or auto");
    };
  }

  private static Server embedded() {
    if (!PackagedBinaries.areAvailable()) {
      throw new IllegalStateException(MissingServer.EMBEDDED);
    }
    return EmbeddedServer.start();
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
