package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.documents.Page.Block;
import dev.handofffence.fixture.SourceFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the examples in docs/other-frameworks.md against the real frameworks. */
class FrameworksPageTest {

  private static final String EXECUTOR =
      """
      package shop;

      abstract class ChargeCard implements dev.handofffence.WorkExecutor<String, String> {}
      """;

  @TempDir Path classes;

  @Test
  void everyExample_compiles() {
    List<Block> files =
        Page.of(Page.REPOSITORY.resolve("docs/other-frameworks.md")).blocks("java").stream()
            .filter(block -> block.file().equals("Fence.java"))
            .toList();
    assertThat(files).hasSize(2);
    for (Block file : files) {
      assertThat(
              SourceFiles.compile(
                  Map.of("shop.Fence", file.text(), "shop.ChargeCard", EXECUTOR), classes))
          .isEmpty();
    }
  }
}
