package dev.handofffence.codegen;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.jooq.Constants;
import org.jooq.codegen.GenerationTool;
import org.jooq.codegen.JavaGenerator;
import org.jooq.exception.DataAccessException;
import org.jooq.meta.Database;
import org.jooq.meta.jaxb.Configuration;
import org.jooq.meta.jaxb.ForcedType;
import org.jooq.meta.jaxb.Generator;
import org.jooq.meta.jaxb.Target;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Generates jOOQ types from Flyway migrations by applying them to an embedded PostgreSQL server.
 * Requires neither Docker nor an existing database. Add {@code fence-codegen} as a dependency of
 * {@code jooq-codegen-maven}, and configure the generator:
 *
 * <pre>{@code
 * <generator>
 *   <name>dev.handofffence.codegen.MigratedSchemaGenerator</name>
 *   <database>
 *     <name>org.jooq.meta.postgres.PostgresDatabase</name>
 *     <inputSchema>public</inputSchema>
 *   </database>
 *   <target>
 *     <packageName>shop.db</packageName>
 *   </target>
 * </generator>
 * }</pre>
 *
 * <p>Types are also generated for the library's {@code work_status} view and {@code read_scope}
 * function, which applications use to query jobs. These types are placed in the {@code durable}
 * subpackage of the target package. The generator reads these jOOQ database properties:
 *
 * <ul>
 *   <li>{@code migrations}: the migration directory, relative to the module. Default: {@code
 *       src/main/resources/db/migration}
 *   <li>{@code flyway.*}: passed to Flyway, for example {@code flyway.placeholders.owner}
 * </ul>
 *
 * <p>To use an external server, set the environment variable or system property {@code
 * FENCE_CODEGEN_URL} to the server's JDBC URL. The database user in that URL needs CREATEDB,
 * because the generator creates and drops a temporary database.
 */
public final class MigratedSchemaGenerator extends JavaGenerator {

  private static final String URL_SETTING = "FENCE_CODEGEN_URL";
  private static final String HISTORY_TABLE = "flyway_schema_history";
  private static final String LIBRARY_SCHEMA = "durable";

  /** A regular expression for the objects in the library's schema that applications may use. */
  private static final String PUBLIC_OBJECTS = "work_status|read_scope";

  /** Creates the generator. jOOQ calls this constructor. */
  public MigratedSchemaGenerator() {}

  @Override
  public void generate(Database database) {
    Path base = Path.of(database.getBasedir());
    Path migrations =
        base.resolve(
                database
                    .getProperties()
                    .getProperty("migrations", "src/main/resources/db/migration"))
            .normalize();
    Path inputsFile =
        Path.of(getTargetDirectory(), getTargetPackage().split("\\.")).resolve(".generated-from");
    try {
      String inputs = inputs(base, migrations);
      if (Files.exists(inputsFile) && Files.readString(inputsFile).equals(inputs)) {
        // The sources are up to date, so generation is skipped and no <forcedType> is applied.
        // Mark the forced types as used anyway, or jOOQ would warn about them.
        database.getConfiguredForcedTypes().forEach(database::markUsed);
        return;
      }
      Files.deleteIfExists(inputsFile);
      database.addFilter(definition -> definition.getName().equals(HISTORY_TABLE));
      generateOnServer(database, migrations);
      Files.writeString(inputsFile, inputs);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (SQLException e) {
      throw new DataAccessException("Cannot read the migrated schema", e);
    }
  }

  /**
   * Returns the tool versions, the migrations and the build configuration as one string. Sources
   * are regenerated only when this string changes.
   */
  private static String inputs(Path base, Path migrations) throws IOException {
    StringBuilder inputs =
        new StringBuilder(Constants.FULL_VERSION)
            .append(" on ")
            .append(Runtime.version().feature())
            .append(" by ")
            .append(MigratedSchemaGenerator.class.getPackage().getImplementationVersion());
    try (Stream<Path> scripts = Files.walk(migrations);
        Stream<Path> configuration = Files.walk(base.resolve("src"))) {
      List<Path> files =
          Stream.of(
                  scripts.filter(Files::isRegularFile),
                  configuration.filter(file -> file.toString().endsWith(".xml")),
                  Stream.of(base.resolve("pom.xml")).filter(Files::exists))
              .flatMap(part -> part)
              .sorted()
              .toList();
      for (Path file : files) {
        inputs.append('\n').append(file.getFileName()).append('\n').append(Files.readString(file));
      }
    }
    return inputs.toString();
  }

  private void generateOnServer(Database database, Path migrations)
      throws IOException, SQLException {
    String serverUrl = System.getProperty(URL_SETTING, System.getenv(URL_SETTING));
    if (serverUrl == null) {
      try (EmbeddedPostgres embedded = startEmbedded()) {
        generateFrom(embedded.getPostgresDatabase(), database, migrations);
      }
      return;
    }
    String name = "codegen_" + UUID.randomUUID().toString().replace("-", "");
    execute(serverUrl, "CREATE DATABASE " + name);
    try {
      PGSimpleDataSource source = dataSource(serverUrl);
      source.setDatabaseName(name);
      generateFrom(source, database, migrations);
    } finally {
      execute(serverUrl, "DROP DATABASE " + name + " WITH (FORCE)");
    }
  }

  private static EmbeddedPostgres startEmbedded() {
    try {
      return EmbeddedPostgres.builder().setPGStartupWait(Duration.ofMinutes(5)).start();
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException(
          "Cannot start embedded PostgreSQL. Set "
              + URL_SETTING
              + " to the JDBC URL of a server where a database may be created,"
              + " such as jdbc:postgresql://localhost/postgres?user=postgres&password=...",
          e);
    }
  }

  private static PGSimpleDataSource dataSource(String serverUrl) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(serverUrl);
    return source;
  }

  private static void execute(String serverUrl, String sql) throws SQLException {
    try (Connection connection = dataSource(serverUrl).getConnection();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void generateFrom(DataSource source, Database database, Path migrations)
      throws SQLException {
    String schema = database.getInputSchemata().get(0);
    boolean isApplication = !schema.equals(LIBRARY_SCHEMA); // false in the library's own build
    if (isApplication) {
      flyway(source)
          .locations("classpath:dev/handofffence/codegen/migration")
          .schemas(LIBRARY_SCHEMA)
          .load()
          .migrate();
    }
    flyway(source)
        .configuration(flywayProperties(database))
        .locations("filesystem:" + migrations)
        .schemas(schema)
        .load()
        .migrate();
    try (Connection connection = source.getConnection()) {
      database.setConnection(connection);
      super.generate(database);
      if (isApplication) {
        generateLibraryTypes(connection);
      }
    }
  }

  private void generateLibraryTypes(Connection connection) {
    GenerationTool tool = new GenerationTool();
    tool.setConnection(connection);
    try {
      tool.run(
          new Configuration()
              .withGenerator(
                  new Generator()
                      .withDatabase(
                          new org.jooq.meta.jaxb.Database()
                              .withInputSchema(LIBRARY_SCHEMA)
                              .withIncludes(PUBLIC_OBJECTS)
                              .withForcedTypes(
                                  new ForcedType()
                                      .withUserType("dev.handofffence.WorkState")
                                      .withEnumConverter(true)
                                      .withIncludeExpression(".*\\.state"),
                                  new ForcedType()
                                      .withName("INSTANT")
                                      .withIncludeTypes("timestamptz")))
                      .withTarget(
                          new Target()
                              .withPackageName(getTargetPackage() + "." + LIBRARY_SCHEMA)
                              .withDirectory(getTargetDirectory()))));
    } catch (Exception e) {
      throw new IllegalStateException("Cannot generate the types of the library's schema", e);
    }
  }

  private static FluentConfiguration flyway(DataSource source) {
    return Flyway.configure(MigratedSchemaGenerator.class.getClassLoader())
        .loggers("slf4j")
        .dataSource(source)
        .table(HISTORY_TABLE)
        .outputQueryResults(false)
        .failOnMissingLocations(true);
  }

  private static Map<String, String> flywayProperties(Database database) {
    return database.getProperties().stringPropertyNames().stream()
        .filter(name -> name.startsWith("flyway."))
        .collect(Collectors.toMap(name -> name, database.getProperties()::getProperty));
  }
}
