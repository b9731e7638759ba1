package dev.handofffence.rails;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * A rail's evidence file. It starts as pending and is replaced atomically, so an interrupted run
 * never appears to have passed.
 */
final class EvidenceFile {

  private static final ObjectMapper JSON =
      new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

  private final Path file;

  EvidenceFile(Path folder, String rail) {
    this.file = folder.resolve(rail + ".json");
  }

  Path path() {
    return file;
  }

  void write(Evidence evidence) throws IOException {
    Files.createDirectories(file.getParent());
    Path temporary = file.resolveSibling(file.getFileName() + ".next");
    Files.writeString(temporary, JSON.writeValueAsString(evidence) + '\n');
    Files.move(
        temporary, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }
}
