package dev.handofffence.codegen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.postgres.LocalPostgres;
import dev.handofffence.postgres.LocalPostgres.Authentication;
import dev.handofffence.testing.FutureMigrations;
import dev.handofffence.testing.SourceFiles;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.codegen.GenerationTool;
import org.jooq.codegen.JavaGenerator;
import org.jooq.codegen.JavaWriter;
import org.jooq.codegen.KotlinGenerator;
import org.jooq.impl.DSL;
import org.jooq.meta.TableDefinition;
import org.jooq.meta.jaxb.Configuration;
import org.jooq.meta.jaxb.Database;
import org.jooq.meta.jaxb.Generate;
import org.jooq.meta.jaxb.Generator;
import org.jooq.meta.jaxb.Logging;
import org.jooq.meta.jaxb.OnError;
import org.jooq.meta.jaxb.Property;
import org.jooq.meta.jaxb.Target;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the code generator on a sample Maven module in a temporary directory. */
@Timeout(600)
class MigratedDatabaseTest {

  private static final String PLACE =
      "format('<%s>', current_setting('data_directory') || '/postmaster.pid')";

  @TempDir Path module;

  private final Map<String, String> settings =
      new HashMap<>(Map.of("flyway.placeholders.owner", "shop"));
  private String inputSchema = "";
  private Class<? extends JavaGenerator> generator = JavaGenerator.class;
  private Path migrations;
  private Path generated;

  /** An application's generator, which adds a member to each record. */
  public static final class OwnGenerator extends JavaGenerator {
    @Override
    protected void generateRecordClassFooter(TableDefinition table, JavaWriter out) {
      out.println("public static final String SOURCE = \"%s\";", table.getName());
    }
  }

  /** Fails while the database is open, and says where it is. */
  public static final class FailingGenerator extends JavaGenerator {
    @Override
    public void generate(org.jooq.meta.Database database) {
      throw new IllegalStateException(database.create().fetchValue("SELECT " + PLACE).toString());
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
  void subclassOfJavaGenerator_generatesOnlyTheApplicationsTypes() throws Exception {
    generator = OwnGenerator.class;

    generate();

    assertThat(generatedFileNames(""))
        .containsExactly(
            "DefaultCatalog.java", "Keys.java", "Public.java", "Tables.java", "tables");
    assertThat(generatedFileNames("tables")).containsExactly("Orders.java", "Paid.java", "records");
    assertThat(generated.resolve("tables/Paid.java")).content().contains(" PAID ", "UUID> ID ");
    assertThat(generated.resolve("tables/records/PaidRecord.java"))
        .content()
        .contains("getId()", "SOURCE = \"paid\"");
  }

  @Test
  @Tag("slow")
  void databaseOfTheGuide_keepsTheApplicationsGeneratorAndForcedTypes() throws Exception {
    String guide = Files.readString(Path.of("../../docs/guides/existing-application.md"));
    String database = guide.substring(guide.indexOf("<database>\n"), guide.indexOf("</database>"));
    Files.writeString(migrations.resolve("V1__shop.sql"), "CREATE TABLE orders (id integer)");

    GenerationTool.generate(
        """
        <configuration>
          <logging>WARN</logging>
          <generator>
            <name>%s</name>
            %s
              <forcedTypes>
                <forcedType><name>bigint</name><includeExpression>id</includeExpression></forcedType>
              </forcedTypes>
            </database>
            <target><packageName>shop.db</packageName><directory>target/generated</directory></target>
          </generator>
          <basedir>%s</basedir>
        </configuration>
        """
            .formatted(OwnGenerator.class.getName(), database, module));

    assertThat(generated.resolve("tables/records/OrdersRecord.java"))
        .content()
        .contains("Long getId()", "SOURCE");
  }

  @Test
  @Tag("slow")
  void kotlinGenerator_generatesKotlin() throws Exception {
    generator = KotlinGenerator.class;

    generate();

    assertThat(generatedFileNames("tables"))
        .containsExactly("Orders.kt", "Paid.kt", "records", "references");
    assertThat(generated.resolve("tables/Orders.kt"))
        .content()
        .contains("val ID: TableField<OrdersRecord, UUID?>");
  }

  @Test
  @Tag("slow")
  void withoutAnInputSchema_eachSchemaOfTheApplicationIsGenerated() throws Exception {
    Files.writeString(
        migrations.resolve("V2__billing.sql"),
        "CREATE SCHEMA billing CREATE TABLE invoice (id integer)");

    generate();

    assertThat(generatedFileNames("")).containsExactly("DefaultCatalog.java", "billing", "public_");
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
    Path file =
        Files.writeString(
            module.resolve("jooq.xml"), "<configuration>" + configuration() + "</configuration>");
    Process build =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                GenerationTool.class.getName(),
                file.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(build.waitFor()).as("%s", output).isZero();
  }

  /** A compiler decides by the time of modification. */
  @Test
  @Tag("slow")
  void files_areRewrittenOnlyAfterAChange() throws Exception {
    FileTime longAgo = FileTime.fromMillis(0);
    generate();
    List<Path> files = SourceFiles.in(generated, "");
    for (Path file : files) {
      Files.setLastModifiedTime(file, longAgo);
    }

    generate();
    assertThat(SourceFiles.in(generated, ""))
        .isNotEmpty()
        .isEqualTo(files)
        .allSatisfy(file -> assertThat(Files.getLastModifiedTime(file)).isEqualTo(longAgo));

    Files.writeString(migrations.resolve("V2__payment.sql"), "ALTER TABLE orders ADD payment text");
    generate();
    assertThat(generated.resolve("tables/Orders.java")).content().contains("PAYMENT");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void embeddedServer_isRemovedAfterAFailure(Failure failure) throws IOException {
    Throwable thrown = generateWith(failure);

    Matcher place = Pattern.compile("<(.*postmaster.pid)>").matcher(thrown.toString());
    assertThat(place.find()).as("%s", thrown).isTrue();
    assertThat(Path.of(place.group(1))).doesNotExist();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void databaseOnAnExternalServer_isDroppedAfterAFailure(Failure failure) throws IOException {
    try (LocalPostgres server = LocalPostgres.launch(Map.of(), Authentication.TRUST)) {
      System.setProperty("FENCE_CODEGEN_URL", server.jdbcUrl("postgres", "postgres"));

      assertThat(generateWith(failure))
          .hasMessageContaining(server.dataDirectory().toString().replace('\\', '/'))
          .hasMessageNotContaining("flyway.locations");

      assertThat(
              DSL.using(server.dataSource("postgres", "postgres"), SQLDialect.POSTGRES)
                  .fetch("SELECT datname FROM pg_database WHERE NOT datistemplate")
                  .getValues(0, String.class))
          .containsExactly("postgres");
    } finally {
      System.clearProperty("FENCE_CODEGEN_URL");
    }
  }

  enum Failure {
    OF_A_MIGRATION,
    OF_THE_GENERATOR
  }

  private Throwable generateWith(Failure failure) throws IOException {
    if (failure == Failure.OF_A_MIGRATION) {
      Files.writeString(
          migrations.resolve("V2__fail.sql"), "DO $$ BEGIN RAISE '%', " + PLACE + "; END $$");
    } else {
      generator = FailingGenerator.class;
    }
    return catchThrowable(this::generate);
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
  void uncompiledMigrationInItsOwnPackage_isSkippedByTheRemedy() throws Exception {
    write("src/main/java/shop/migrations/V2__Backfill.java", "");
    settings.put("flyway.locations", "classpath:db/migration,classpath:shop/migrations");

    Throwable refusal = catchThrowable(this::generate);
    settings.put(
        "flyway.locations", refusal.toString().replaceAll(".*flyway.locations to |\\.$", ""));
    generate();

    assertThat(refusal).hasMessageContaining("mvn compile");
    assertThat(generatedFileNames("tables")).contains("Orders.java");
  }

  @Test
  void onlyUncompiledMigrations_cannotBeSkipped() throws IOException {
    write("src/main/java/shop/migrations/V1__Shop.java", "");
    settings.put("flyway.locations", "shop/migrations");

    assertThatThrownBy(this::generate)
        .hasMessageContaining("V1__Shop.java")
        .hasMessageNotContaining("skip");
  }

  @Test
  @Tag("slow")
  void migrationsElsewhere_areFoundWithTheRemedy() throws Exception {
    Files.move(migrations, Files.createDirectory(module.resolve("db")).resolve("migrations"));

    Throwable refusal = catchThrowable(this::generate);
    Matcher remedy =
        Pattern.compile("<key>(.*)</key><value>(.*)</value>").matcher(refusal.toString());
    assertThat(remedy.find()).as("%s", refusal).isTrue();
    settings.put(remedy.group(1), remedy.group(2));
    generate();

    assertThat(generatedFileNames("tables")).contains("Orders.java");
  }

  @Test
  @Tag("slow")
  void missingPlaceholder_isRefusedWithTheRemedy() {
    settings.clear();

    assertThatThrownBy(this::generate)
        .hasMessageContainingAll("${owner}", "<database>", "flyway.placeholders.");
  }

  @Test
  @Tag("slow")
  void migration_canCreateALogicalReplicationSlot() throws Exception {
    Files.writeString(
        migrations.resolve("V2__slot.sql"),
        "SELECT pg_create_logical_replication_slot('changes', 'pgoutput')");

    generate();

    assertThat(generatedFileNames("tables")).contains("Orders.java");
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
    GenerationTool.generate(configuration());
  }

  private Configuration configuration() {
    List<Property> properties = new ArrayList<>();
    settings.forEach((key, value) -> properties.add(new Property().withKey(key).withValue(value)));
    return new Configuration()
        .withBasedir(module.toString())
        .withLogging(Logging.WARN)
        .withOnUnused(OnError.FAIL)
        .withGenerator(
            new Generator()
                .withName(generator.getName())
                .withDatabase(
                    new Database()
                        .withName(MigratedDatabase.class.getName())
                        .withProperties(properties)
                        .withInputSchema(inputSchema))
                .withGenerate(new Generate().withSources(false))
                .withTarget(
                    new Target()
                        .withPackageName("shop.db")
                        .withDirectory(module.resolve("target/generated").toString())));
  }
}
