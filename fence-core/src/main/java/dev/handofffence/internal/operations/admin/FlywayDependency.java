package dev.handofffence.internal.operations.admin;

import dev.handofffence.internal.validation.Dependencies;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/**
 * Checks that Flyway, an optional dependency, can migrate PostgreSQL. This class refers to Flyway
 * only by name, so that it loads without it.
 */
final class FlywayDependency {

  private static final String POSTGRES = "org.flywaydb.database.postgresql.PostgreSQLDatabaseType";

  private FlywayDependency() {}

  /** Throws an {@link IllegalStateException} with the remedy if Flyway is unusable. */
  static void require() {
    Class<?> flyway = load("org.flywaydb.core.Flyway");
    URL version = flyway.getResource("internal/version.txt");
    if (version != null) { // not a public API, but every version that is too old has it
      Dependencies.requireFlyway(read(version).strip());
    }
    Class<?> postgres = load(POSTGRES);

    // flyway-core and flyway-database-postgresql each list their plugins in a file of this name. If
    // an application is shaded into one jar, only one of the two files is kept by default.
    String plugins =
        flyway
            .getClassLoader()
            .resources("META-INF/services/" + flyway.getPackageName() + ".extensibility.Plugin")
            .map(FlywayDependency::read)
            .collect(Collectors.joining("\n"));
    if (!plugins.contains(flyway.getPackageName()) || !plugins.contains(POSTGRES)) {
      throw new IllegalStateException(
          "Flyway cannot find its plugins. If you package the application as one jar, merge the"
              + " files in META-INF/services: use ServicesResourceTransformer with"
              + " maven-shade-plugin, or mergeServiceFiles() with Gradle's Shadow plugin.");
    }

    // Flyway's jars declare no module names, so the module descriptor cannot safely require them.
    FlywayDependency.class.getModule().addReads(flyway.getModule()).addReads(postgres.getModule());
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, FlywayDependency.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "deploy() needs Flyway: add org.flywaydb:flyway-database-postgresql to the application",
          e);
    }
  }

  private static String read(URL resource) {
    try (InputStream in = resource.openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
