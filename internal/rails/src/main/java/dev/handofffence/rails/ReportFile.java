package dev.handofffence.rails;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;

/**
 * The JSON file that holds a {@link RailReport}. A rail first writes a report that marks the rail
 * as unfinished ({@code pending}), and replaces that report atomically at the end. An interrupted
 * rail therefore never appears to have passed.
 */
final class ReportFile {

  private static final ObjectMapper JSON =
      new ObjectMapper()
          .enable(SerializationFeature.INDENT_OUTPUT)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);

  private final Path file;

  ReportFile(Path root, String rail) {
    this.file = root.resolve("target/evidence").resolve(rail + ".json");
  }

  /** Returns the report, unless there is none or it has another version's format. */
  Optional<RailReport> read() {
    try {
      return Optional.of(JSON.readValue(file.toFile(), RailReport.class));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  void write(RailReport report) throws IOException {
    Files.createDirectories(file.getParent());
    Path temporary = file.resolveSibling(file.getFileName() + ".next");
    Files.writeString(temporary, JSON.writeValueAsString(report) + '\n');
    Files.move(
        temporary, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }
}
