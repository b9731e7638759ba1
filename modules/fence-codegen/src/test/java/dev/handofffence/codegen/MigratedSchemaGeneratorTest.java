package dev.handofffence.codegen;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jooq.codegen.GenerationTool;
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
import org.junit.jupiter.api.io.TempDir;

/** Runs the code generator on a sample Maven module in a temporary directory. */
class MigratedSchemaGeneratorTest {

  @TempDir Path module;

  private Path migrations;
  private Path generated;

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
  void types_coverTheApplicationSchemaAndThePublicSqlApi() throws Exception {
    generate();

    assertThat(generatedFileNames("tables")).containsExactly("Orders.java", "Paid.java", "records");
    assertThat(generatedFileNames("durable/tables")).containsExactly("WorkStatus.java", "records");
    assertThat(generatedFileNames("durable/routines")).containsExactly("ReadScope.java");
    assertThat(Files.readString(generated.resolve("durable/tables/WorkStatus.java")))
        .contains("TableField<WorkStatusRecord, WorkState> STATE");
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
  }

  private List<String> generatedFileNames(String folder) throws IOException {
    try (Stream<Path> files = Files.list(generated.resolve(folder))) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private void generate() throws Exception {
    GenerationTool.generate(
        new Configuration()
            .withBasedir(module.toString())
            .withLogging(Logging.WARN)
            .withOnUnused(OnError.FAIL)
            .withGenerator(
                new Generator()
                    .withName(MigratedSchemaGenerator.class.getName())
                    .withDatabase(
                        new Database()
                            .withName("org.jooq.meta.postgres.PostgresDatabase")
                            .withProperties(
                                new Property()
                                    .withKey("flyway.placeholders.owner")
                                    .withValue("shop"))
                            .withInputSchema("public"))
                    .withGenerate(new Generate().withSources(false))
                    .withTarget(
                        new Target()
                            .withPackageName("shop.db")
                            .withDirectory(module.resolve("target/generated").toString()))));
  }
}
