package dev.handofffence.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.OperationResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Keeps records out of the API of all published modules, because a new component breaks the callers
 * of a record's constructor and its record patterns. The test reads the API snapshots, which each
 * module compares with its classes.
 */
class PublicRecordsTest {

  private static final Pattern RECORD = Pattern.compile("(?m)^\\w[\\w ]* record ([\\w.$]+)");

  /**
   * The records whose shape is closed by nature and that users match with patterns. A result is
   * either one value or one problem; further details belong in the value or in the problem.
   */
  private static final List<String> ALLOWED =
      List.of(OperationResult.Success.class.getName(), OperationResult.Failure.class.getName());

  @Test
  void publishedModules_exportOnlyAllowedRecords() throws IOException {
    List<String> records = new ArrayList<>();
    for (Path module : modulesWithAnApi()) {
      String api = Files.readString(module.resolve("src/test/resources/public-api.txt"));
      RECORD.matcher(api).results().forEach(match -> records.add(match.group(1)));
    }

    assertThat(records)
        .as("public records; return an interface, or accept a sealed interface with a factory")
        .containsExactlyInAnyOrderElementsOf(ALLOWED);
  }

  /** The BOM has no code. The classes of the CLI and of the launcher are not a supported API. */
  private static List<Path> modulesWithAnApi() throws IOException {
    try (Stream<Path> modules = Files.list(Path.of("../modules"))) {
      return Stream.concat(Stream.of(Path.of("../fence-core")), modules)
          .filter(module -> Files.isDirectory(module.resolve("src/main/java")))
          .filter(module -> !module.endsWith("fence-cli") && !module.endsWith("fence-postgres"))
          .toList();
    }
  }
}
