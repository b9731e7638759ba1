package dev.handofffence.internal.operations.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SchemaInspectionTest {

  @Test
  void tablesThatANewerSchemaMayDrop_occurInNoStatement() throws IOException {
    Pattern use =
        Pattern.compile(
            "durable\\.(" + String.join("|", SchemaInspection.USED_INDIRECTLY) + ")\\b");
    try (Stream<Path> snapshots = Files.walk(Path.of("src/test/sql"))) {
      assertThat(snapshots.filter(Files::isRegularFile))
          .isNotEmpty()
          .allSatisfy(file -> assertThat(Files.readString(file)).doesNotContainPattern(use));
    }
  }
}
