package dev.handofffence.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists the repository's files, without those that an editor, the system or a build leaves. */
public final class SourceFiles {

  /**
   * Concurrent tests create and delete files in {@code target}. Eclipse copies files to {@code
   * bin}.
   */
  private static final Pattern SKIPPED =
      Pattern.compile("target|bin|node_modules|\\.(?!github$).*");

  private SourceFiles() {}

  /**
   * Returns the sorted files under a directory whose names end in a suffix. The suffix excludes
   * backups such as {@code V1__a.sql~}. Hidden entries, such as {@code ._V1__a.sql} from macOS, are
   * skipped, except for {@code .github}.
   */
  public static List<Path> in(Path directory, String suffix) {
    return files(directory).filter(file -> file.toString().endsWith(suffix)).sorted().toList();
  }

  private static Stream<Path> files(Path directory) {
    try (Stream<Path> children = Files.list(directory)) {
      return children
          .filter(child -> !SKIPPED.matcher(child.getFileName().toString()).matches())
          .flatMap(child -> Files.isDirectory(child) ? files(child) : Stream.of(child))
          .toList()
          .stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
