package dev.handofffence.codegen;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Constants;
import org.jooq.DSLContext;
import org.jooq.meta.SchemaDefinition;
import org.jooq.meta.jaxb.SyntheticObjectsType;
import org.jooq.meta.postgres.PostgresDatabase;
import org.jooq.tools.jdbc.JDBCUtils;
import org.jspecify.annotations.Nullable;

/**
 * Lets jOOQ generate types from Flyway migrations, by applying them to an embedded PostgreSQL
 * server. Requires neither Docker nor an existing database. Add {@code fence-codegen} as a
 * dependency of {@code jooq-codegen-maven}, leave out {@code <jdbc>}, and name this class as the
 * database:
 *
 * <pre>{@code
 * <generator>
 *   <database><name>dev.handofffence.codegen.MigratedDatabase</name></database>
 *   <target><packageName>shop.db</packageName></target>
 * </generator>
 * }</pre>
 *
 * <p>It works with any generator, such as jOOQ's {@code KotlinGenerator} or your own. Without an
 * {@code <inputSchema>}, types are generated for {@code public} and for the schemas that your
 * migrations create, but not for those of PostgreSQL and the library. Flyway's history table is
 * always left out.
 *
 * <p>The library's migrations are applied first. The application's migrations then run with
 * Flyway's defaults, and with every jOOQ database property whose name starts with {@code flyway.},
 * except the connection settings. In {@code flyway.locations}, a {@code filesystem:} path is
 * relative to the module, and the class path consists of {@code src/main/resources} and the
 * dependencies. Java migrations in the module itself are refused, because they are not compiled
 * yet. Roles and databases that a migration names are created on the embedded server if they are
 * missing.
 *
 * <p>To use an external server, set the environment variable or system property {@code
 * FENCE_CODEGEN_URL} to the server's JDBC URL. The database user in that URL needs CREATEDB,
 * because this class creates and drops a temporary database. It creates no roles there.
 *
 * <p>Every run applies the migrations again. jOOQ rewrites only the files that have changed, so an
 * unchanged schema causes no compilation.
 */
public final class MigratedDatabase extends PostgresDatabase {

  /** The build of an application chooses the version of the code generator. */
  private static final Version MIN_JOOQ = Version.parse("3.21.0");

  private static final String INTERNAL_SCHEMAS =
      "pg_.*|information_schema|" + Migrations.LIBRARY_SCHEMA;

  private @Nullable TemporaryDatabase database;

  /** Creates the database without starting a server. jOOQ calls this constructor. */
  public MigratedDatabase() {}

  @Override
  protected DSLContext create0() {
    if (database == null) {
      database = migrate();
      setConnection(database.connect());
    }
    return super.create0();
  }

  private TemporaryDatabase migrate() {
    Path module = Path.of(getBasedir()).toAbsolutePath().normalize();
    try (ProjectClassLoader classPath = new ProjectClassLoader(module)) {
      Migrations migrations = new Migrations(module, classPath, getProperties());
      migrations.rejectUncompiled();
      String historyTable = migrations.historyTable();
      addFilter(definition -> definition.getName().equals(historyTable));
      // The library's own build also uses this class. The module's migrations are then the
      // library's, so the packaged copy of them must not be applied first.
      if (migrations.areTheLibrarys()) {
        return TemporaryDatabase.migratedBy(migrations::applyTo);
      }
      requireSupportedJooq();
      return TemporaryDatabase.migratedBy(source -> {
        Migrations.applyLibraryTo(source);
        migrations.applyTo(source);
      });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void requireSupportedJooq() {
    if (Version.parse(jooqVersion()).compareTo(MIN_JOOQ) < 0) {
      throw new IllegalStateException(
          "jOOQ's code generator %s is too old. Upgrade the plugin to %s or later."
              .formatted(jooqVersion(), MIN_JOOQ));
    }
  }

  /** Uses reflection, because the compiler would copy the constant's value into this class. */
  private static String jooqVersion() {
    try {
      return String.valueOf(Constants.class.getField("VERSION").get(null));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot read the version of jOOQ", e);
    }
  }

  @Override
  protected List<SchemaDefinition> getSchemata0() throws SQLException {
    // If no input schema is configured, jOOQ calls this method to determine the input schemas.
    // During that call, getInputSchemata() is still empty, so all internal schemas are left out.
    List<String> requested = getInputSchemata();
    List<SchemaDefinition> schemas = super.getSchemata0();
    schemas.removeIf(schema ->
        schema.getName().matches(INTERNAL_SCHEMAS) && !requested.contains(schema.getName()));
    return schemas;
  }

  /**
   * Also refuses a missing input schema, for which jOOQ would only log a warning. The check is here
   * because jOOQ calls this method after it has configured the schemas, but before it reads them.
   * jOOQ would report an exception during that read as a possible bug of its own.
   */
  @Override
  public void setConfiguredSyntheticObjects(@Nullable SyntheticObjectsType objects) {
    super.setConfiguredSyntheticObjects(objects);
    for (String schema : getInputSchemata()) {
      if (create().meta().getSchemas(schema).isEmpty()) {
        throw new IllegalStateException(
            "The migrations did not create the input schema "
                + schema
                + ". If Flyway should create it, set the database property flyway.schemas.");
      }
    }
  }

  /**
   * Stops the embedded server, or drops the temporary database on an external one. jOOQ calls this
   * method even if generation has failed.
   */
  @Override
  public void close() {
    if (database != null) {
      JDBCUtils.safeClose(getConnection());
      database.close();
    }
  }
}
