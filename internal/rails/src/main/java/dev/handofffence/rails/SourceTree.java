package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.MessageDigest;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The project's source files, excluding build output and tool metadata. */
final class SourceTree {

  /** The names of the files and directories that are skipped anywhere in the tree. */
  private static final Set<String> EXCLUDED = Set.of("target", ".git", ".idea", ".vscode");

  private final Path root;

  SourceTree(Path root) {
    this.root = root;
  }

  /**
   * Identifies a source tree. The Git fields are null outside a Git checkout.
   *
   * @param commit the HEAD commit
   * @param tree the HEAD tree hash
   * @param dirty whether there are uncommitted changes
   * @param sha256 checksum of the actual file names and contents
   */
  record Identity(
      @Nullable String commit, @Nullable String tree, @Nullable Boolean dirty, String sha256) {

    /** Returns whether both trees are the same commit, without uncommitted changes. */
    boolean isSameCommit(Identity other) {
      return commit != null && dirty != null && !dirty && equals(other);
    }

    String label() {
      return commit == null
          ? "unknown"
          : commit.substring(0, 8) + (dirty == null || dirty ? "-dirty" : "");
    }
  }

  /** Copies the sources to isolate a rail from other builds. */
  void copyTo(Path target) throws IOException {
    for (Map.Entry<String, Path> file : files().entrySet()) {
      Path copy = target.resolve(file.getKey());
      Files.createDirectories(copy.getParent());
      Files.copy(file.getValue(), copy);
    }
  }

  Identity identity() throws IOException {
    MessageDigest digest = Sha256.digest();
    for (Map.Entry<String, Path> file : files().entrySet()) {
      digest.update((file.getKey() + '\0').getBytes(java.nio.charset.StandardCharsets.UTF_8));
      digest.update(Sha256.of(file.getValue()).getBytes(java.nio.charset.StandardCharsets.UTF_8));
    }
    String status = git("status", "--porcelain", "--untracked-files=normal");
    return new Identity(
        git("rev-parse", "HEAD"),
        git("rev-parse", "HEAD^{tree}"),
        status == null ? null : !status.isEmpty(),
        Sha256.hex(digest));
  }

  private @Nullable String git(String... arguments) {
    return Processes.output(root, "git", arguments);
  }

  private Map<String, Path> files() throws IOException {
    Map<String, Path> files = new TreeMap<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            boolean isExcluded = EXCLUDED.contains(folder.getFileName().toString());
            return isExcluded && !folder.equals(root)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (!EXCLUDED.contains(file.getFileName().toString())) {
              files.put(root.relativize(file).toString().replace('\\', '/'), file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
