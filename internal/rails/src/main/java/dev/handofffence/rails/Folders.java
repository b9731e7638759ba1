package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Copies, lists and deletes folders. */
final class Folders {

  private Folders() {}

  static void delete(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return;
    }
    for (Path path : paths(folder, path -> true)) {
      Files.delete(path);
    }
  }

  /** Copies a file or a directory's contents, overwriting existing files. */
  static void copy(Path from, Path to) throws IOException {
    for (Path file : files(from, path -> true)) {
      Path target = to.resolve(from.relativize(file).toString());
      Files.createDirectories(target.getParent());
      Files.copy(file, target, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    }
  }

  /** Lists matching files recursively, sorted by path. */
  static List<Path> files(Path folder, Predicate<Path> filter) throws IOException {
    return paths(folder, filter.and(Files::isRegularFile)).stream().sorted().toList();
  }

  /** Lists matching paths in reverse order, so that a directory comes after its contents. */
  private static List<Path> paths(Path folder, Predicate<Path> filter) throws IOException {
    try (Stream<Path> paths = Files.walk(folder)) {
      return paths.filter(filter).sorted(Comparator.reverseOrder()).toList();
    }
  }
}
