package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SourceFilesTest {

  @Test
  void filesOfEditorsSystemsAndBuilds_areLeftOut(@TempDir Path root) throws IOException {
    for (String name :
        List.of(
            "db/a.sql",
            ".github/b.sql",
            "db/a.sql~",
            "db/a.sql.orig",
            "db/.#a.sql",
            "db/._a.sql",
            "db/.DS_Store",
            "db/Thumbs.db",
            ".history/db/a.sql",
            "module/target/a.sql",
            "module/bin/a.sql",
            "site/node_modules/a.sql")) {
      Files.createDirectories(root.resolve(name).getParent());
      Files.createFile(root.resolve(name));
    }

    assertThat(SourceFiles.in(root, ".sql"))
        .containsExactly(root.resolve(".github/b.sql"), root.resolve("db/a.sql"));
  }
}
