package dev.handofffence.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Enforces the line length that {@code .editorconfig} sets for the scripts in {@code db}. */
class ScriptFormatTest {

  static List<Path> scripts() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../db"))) {
      return files.filter(file -> file.toString().endsWith(".sql")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void lines_haveAtMost120Columns(Path script) throws IOException {
    assertThat(Files.readAllLines(script)).filteredOn(line -> line.length() > 120).isEmpty();
  }
}
