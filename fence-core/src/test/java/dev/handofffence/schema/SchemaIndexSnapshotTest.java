package dev.handofffence.schema;

import static java.util.Comparator.comparingInt;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jooq.Record;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Generates db/README.md, which links each function and view to its latest definition. */
class SchemaIndexSnapshotTest {
  private static final Path INDEX = Path.of("../db/README.md");
  private static final Pattern DEFINITION =
      Pattern.compile("CREATE (?:OR REPLACE )?(?:FUNCTION|VIEW) durable\\.(\\w+)");
  private static final String INTRODUCTION =
      """
      # Functions and views

      A [released migration never changes](../docs/internals/migrations.md), so a later script may replace a function or a view. Each link leads to the current
      text. `SchemaIndexSnapshotTest` generates this page.

      | Name | Kind | Current text |
      | --- | --- | --- |
      """;

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  private record Definition(Path script, int line) {}

  @Test
  void index_leadsToTheCurrentTextOfEachObject() throws IOException {
    Map<String, Definition> latest = latestDefinitions();
    StringBuilder index = new StringBuilder(INTRODUCTION);
    for (Record object : objects()) {
      String name = object.get(0, String.class);
      assertThat(latest).as("the definitions in the scripts").containsKey(name);
      Definition definition = latest.get(name);
      assertThat(Files.readString(definition.script()))
          .withFailMessage("%s does not have the current text of %s", definition.script(), name)
          .contains(object.get(2, String.class));
      index.append(
          "| `%s` | %s | [%s](migrations/%3$s#L%d) |\n"
              .formatted(
                  name, object.get(1), definition.script().getFileName(), definition.line()));
    }

    if (Boolean.getBoolean("fence.docs.write")) {
      Files.writeString(INDEX, index);
    }
    assertThat(Files.readString(INDEX))
        .as("Rerun with \"-Dfence.docs.write=true\"")
        .isEqualTo(index.toString());
  }

  /** Returns the name, the kind and any quoted body of each function and view. */
  private List<Record> objects() {
    return DSL.using(database.superuser(), SQLDialect.POSTGRES)
        .fetch(
            """
            SELECT proname, 'Function', prosrc FROM pg_proc WHERE pronamespace = 'durable'::regnamespace
            UNION ALL
            SELECT relname, 'View', '' FROM pg_class WHERE relnamespace = 'durable'::regnamespace AND relkind = 'v'
            ORDER BY 1
            """);
  }

  private static Map<String, Definition> latestDefinitions() throws IOException {
    List<Path> scripts =
        SourceFiles.in(Path.of("../db/migrations"), ".sql").stream()
            .filter(script -> script.getFileName().toString().startsWith("V"))
            .sorted(comparingInt(SchemaIndexSnapshotTest::version))
            .toList();
    Map<String, Definition> latest = new HashMap<>();
    for (Path script : scripts) {
      List<String> lines = Files.readAllLines(script);
      for (int i = 0; i < lines.size(); i++) {
        Matcher definition = DEFINITION.matcher(lines.get(i));
        if (definition.find()) {
          latest.put(definition.group(1), new Definition(script, i + 1));
        }
      }
    }
    return latest;
  }

  private static int version(Path script) {
    String name = script.getFileName().toString();
    return Integer.parseInt(name.substring(1, name.indexOf("__")));
  }
}
