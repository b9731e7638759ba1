package dev.handofffence.codegen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.testing.FutureMigrations;
import dev.handofffence.testing.SourceFiles;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jooq.codegen.GenerationTool;
import org.jooq.meta.jaxb.Configuration;
import org.jooq.meta.jaxb.Database;
import org.jooq.meta.jaxb.ForcedType;
import org.jooq.meta.jaxb.Generate;
import org.jooq.meta.jaxb.Generator;
import org.jooq.meta.jaxb.Logging;
import org.jooq.meta.jaxb.OnError;
import org.jooq.meta.jaxb.Property;
import org.jooq.meta.jaxb.SyntheticIdentityType;
import org.jooq.meta.jaxb.SyntheticObjectsType;
import org.jooq.meta.jaxb.Target;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the code generator on a sample Maven module in a temporary directory. */
@Timeout(600)
class MigratedSchemaGeneratorTest {

  @TempDir Path module;

  private final Map<String, String> settings =
      new HashMap<>(Map.of("flyway.placeholders.owner", "shop"));
  private String inputSchema = "public";
  private Consumer<Database> changes = database -> {};
  private Path migrations;
  private Path generated;

  /** Generates the types of a module. jOOQ needs a new JVM for another default locale. */
  static final class Build {
    public static void main(String[] args) throws Exception {
      var test = new MigratedSchemaGeneratorTest();
      test.module = Path.of(args[0]);
      test.generate();
    }
  }

  @BeforeEach
  void writeModule() throws IOException {
    migrations = Files.createDirectories(module.resolve("src/main/resources/db/migration"));
    generated = module.resolve("target/generated/shop/db");
    Files.writeString(
        migrations.resolve("V1__shop.sql"),
        """
        CREATE TABLE orders (id uuid PRIMARY KEY);
        -- The library's schema already exists when the application's migrations run.
        CREATE VIEW paid AS SELECT o.id FROM orders o JOIN durable.work_status w ON w.key = o.id::text;
        INSERT INTO orders SELECT gen_random_uuid() WHERE '${owner}' <> 'shop';
        """);
  }

  @Test
  void types_coverTheApplicationSchemaAndThePublicSqlApiInAnyLocale() throws Exception {
    generateInAnotherJvm(System.getProperty("java.class.path"));

    assertThat(generated.resolve("tables/Paid.java")).content().contains(" PAID ", "UUID> ID ");
    assertThat(generated.resolve("tables/records/PaidRecord.java")).content().contains("getId()");
    assertThat(generated.resolve("durable/tables/WorkStatus.java"))
        .content()
        .contains(" WORK_ID ", "Instant>");
    assertThat(generatedFileNames("tables")).containsExactly("Orders.java", "Paid.java", "records");
    assertThat(generatedFileNames("durable/tables")).containsExactly("WorkStatus.java", "records");
    assertThat(generatedFileNames("durable/routines")).containsExactly("SetScope.java");
    assertThat(Files.readString(generated.resolve("durable/tables/WorkStatus.java")))
        .contains("TableField<WorkStatusRecord, WorkState> STATE");
  }

  @Test
  @Tag("slow")
  void futureMigrationsOfTheLibrary_areApplied(@TempDir Path release) throws Exception {
    Path scripts = Files.createDirectories(release.resolve("dev/handofffence/codegen/migration"));
    for (Path script : SourceFiles.in(FutureMigrations.SCRIPTS, "")) {
      Files.copy(script, scripts.resolve(script.getFileName()));
    }
    Files.writeString(
        migrations.resolve("V2__notes.sql"),
        "CREATE VIEW notes AS SELECT note FROM durable.work; SELECT 'durable.work_note_idx'::regclass");

    generateInAnotherJvm(System.getProperty("java.class.path") + File.pathSeparator + release);

    assertThat(generatedFileNames("tables")).contains("Notes.java");
  }

  private void generateInAnotherJvm(String classPath) throws Exception {
    Process build =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Duser.language=tr", // the capital of i is not I
                "-cp",
                classPath,
                Build.class.getName(),
                module.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(build.waitFor()).as("%s", output).isZero();
  }

  @Test
  @Tag("slow")
  void types_areRegeneratedOnlyAfterAChange() throws Exception {
    generate();
    Path orders = generated.resolve("tables/Orders.java");
    Files.writeString(orders, "not regenerated");

    generate();
    assertThat(orders).hasContent("not regenerated");

    Files.writeString(migrations.resolve("V2__payment.sql"), "ALTER TABLE orders ADD payment text");
    generate();
    assertThat(orders).content().contains("PAYMENT");

    Files.writeString(orders, "not regenerated");
    Files.delete(generated.resolve(".generated-from"));
    generate();
    assertThat(orders).content().contains("PAYMENT");
  }

  /** No build file changes here, as if the settings came from a parent POM or a property. */
  @Test
  @Tag("slow")
  void changedSetting_regeneratesTheTypes() throws Exception {
    Files.writeString(migrations.resolve("V2__version.sql"), "ALTER TABLE orders ADD version int");
    Path orders = generated.resolve("tables/Orders.java");
    changes =
        database ->
            database
                .withRecordVersionFields("version")
                .withSyntheticObjects(
                    new SyntheticObjectsType()
                        .withIdentities(new SyntheticIdentityType().withFields("version")))
                .withForcedTypes(
                    new ForcedType().withName("bigint").withIncludeExpression("version"));
    generate();
    assertThat(orders).content().contains("getRecordVersion", "getIdentity", "Long> VERSION");

    Files.writeString(orders, "not regenerated");
    generate();
    assertThat(orders).hasContent("not regenerated");

    changes = database -> {};
    generate();
    assertThat(orders).content().contains("Integer> VERSION").doesNotContain("getRecordVersion");
  }

  @Test
  @Tag("slow")
  void missingRolesAndDatabases_areCreated() throws Exception {
    Files.writeString(
        migrations.resolve("V2__without_transaction.sql"),
        """
        CREATE ROLE created_by_migration;
        CREATE INDEX CONCURRENTLY by_id ON orders (id);
        GRANT CONNECT ON DATABASE shop TO "Billing-Service";
        SET ROLE "Billing-Service";
        CREATE TABLE invoice (id integer);
        """);
    settings.put("flyway.mixed", "true");

    generate();

    assertThat(generatedFileNames("tables")).contains("Invoice.java");
  }

  @Test
  @Tag("slow")
  void flywaySettings_applyExceptForTheConnection() throws Exception {
    write("src/test/resources/statement.xml", "<City>Köln</City>");
    write("sql/2026/postgres/V2__city.sql", "CREATE TABLE city (name text DEFAULT 'Köln')");
    settings.put("flyway.locations", "classpath:/db/migration, filesystem:sql/*/postgres");
    settings.put("flyway.encoding", "ISO-8859-1");
    settings.put("flyway.schemas", "billing");
    settings.put("flyway.table", "versions");
    settings.put("flyway.postgresql.transactional.lock", "false");
    settings.put("flyway.url", "jdbc:postgresql://production.invalid/shop");
    inputSchema = "billing";

    generate();

    assertThat(generatedFileNames("tables"))
        .containsExactly("City.java", "Orders.java", "Paid.java", "records");
    assertThat(Files.readString(generated.resolve("tables/City.java"))).contains("Köln");
  }

  @Test
  @Tag("slow")
  void classPath_hasDependenciesButNoEarlierOutput() throws Exception {
    write("target/classes/db/migration/V1__shop.sql", "since edited");
    write("target/classes/db/migration/V2__old_name.sql", "since renamed");
    write(
        "dependency/db/migration/V2__billing.sql",
        "CREATE SCHEMA billing CREATE TABLE invoice (id integer)");
    inputSchema = "billing";
    URL[] entries = {
      module.resolve("target/classes").toUri().toURL(), module.resolve("dependency").toUri().toURL()
    };

    ClassLoader original = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader project = new URLClassLoader(entries, original)) {
      Thread.currentThread().setContextClassLoader(project); // as jOOQ's Maven plugin does
      generate();
    } finally {
      Thread.currentThread().setContextClassLoader(original);
    }

    assertThat(generatedFileNames("tables")).containsExactly("Invoice.java", "records");
  }

  @Test
  void uncompiledMigration_isRefused() throws IOException {
    write("src/main/java/db/migration/V2__Backfill.java", "");

    assertThatThrownBy(this::generate)
        .hasMessageContainingAll("V2__Backfill.java", "filesystem:src/main/resources/db/migration");
  }

  @Test
  @Tag("slow")
  void missingExtension_isRefusedWithTheRemedy() throws IOException {
    Files.writeString(migrations.resolve("V2__maps.sql"), "CREATE EXTENSION postgis");

    assertThatThrownBy(this::generate).hasMessageContainingAll("V2__maps.sql", "FENCE_CODEGEN_URL");
  }

  @Test
  @Tag("slow")
  void missingInputSchema_isRefusedWithTheRemedy() {
    inputSchema = "billing";

    assertThatThrownBy(this::generate).hasMessageContainingAll("billing", "flyway.schemas");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgres://anna:hunter2@localhost/db",
        "postgresql://localhost/db?password=hunter2",
        "jdbc:postgres://localhost/db?password=hunter2",
        "jdbc:postgresql://anna:hunter2@localhost:5432/db"
      })
  void serverUrlInAnotherForm_isRefusedWithoutQuotingIt(String url) {
    System.setProperty("FENCE_CODEGEN_URL", url);
    try {
      assertThatThrownBy(this::generate)
          .hasMessageContainingAll("FENCE_CODEGEN_URL", "jdbc:postgresql://localhost/postgres")
          .hasNoCause()
          .hasMessageNotContaining("hunter2");
    } finally {
      System.clearProperty("FENCE_CODEGEN_URL");
    }
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(module.resolve(file).getParent());
    Files.writeString(module.resolve(file), text, StandardCharsets.ISO_8859_1);
  }

  private List<String> generatedFileNames(String folder) throws IOException {
    try (Stream<Path> files = Files.list(generated.resolve(folder))) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private void generate() throws Exception {
    List<Property> properties = new ArrayList<>();
    settings.forEach((key, value) -> properties.add(new Property().withKey(key).withValue(value)));
    Database database =
        new Database()
            .withName("org.jooq.meta.postgres.PostgresDatabase")
            .withProperties(properties)
            .withInputSchema(inputSchema);
    changes.accept(database);
    GenerationTool.generate(
        new Configuration()
            .withBasedir(module.toString())
            .withLogging(Logging.WARN)
            .withOnUnused(OnError.FAIL)
            .withGenerator(
                new Generator()
                    .withName(MigratedSchemaGenerator.class.getName())
                    .withDatabase(database)
                    .withGenerate(new Generate().withSources(false))
                    .withTarget(
                        new Target()
                            .withPackageName("shop.db")
                            .withDirectory(module.resolve("target/generated").toString()))));
  }
}
