package dev.handofffence.postgres;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Operations on directory trees. None follows symbolic links. */
public final class Directories {

  static final boolean IS_POSIX =
      FileSystems.getDefault().supportedFileAttributeViews().contains("posix");

  private Directories() {}

  /** Deletes a directory with its contents, if it exists. */
  public static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      List<Path> files = list(directory);
      for (int i = files.size() - 1; i >= 0; i--) {
        Files.deleteIfExists(files.get(i));
      }
    }
  }

  /** Returns a directory and everything in it, parents first. */
  static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.toList();
    }
  }
}
