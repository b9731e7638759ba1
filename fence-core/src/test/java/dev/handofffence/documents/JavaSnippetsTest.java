package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.documents.Page.Block;
import dev.handofffence.fixture.SourceFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles the Java snippets in the documentation.
 *
 * <p>Each snippet is inserted into {@code snippet.java.txt}, which declares the variables that the
 * snippets use. Code blocks that are labeled with a file name are checked by other tests.
 */
class JavaSnippetsTest {

  @TempDir Path classes;

  static List<Page> pagesWithFragments() {
    return Page.all().stream().filter(page -> !fragments(page).isEmpty()).toList();
  }

  @ParameterizedTest
  @MethodSource("pagesWithFragments")
  @Tag("slow")
  void everyFragment_compiles(Page page) throws IOException {
    for (Block fragment : fragments(page)) {
      List<String> asMembers = compile(fragment, "//MEMBERS");
      List<String> asStatements =
          asMembers.isEmpty() ? asMembers : compile(fragment, "//STATEMENTS");
      assertThat(asStatements)
          .as(() ->
              page
                  + ": does not compile as class members: "
                  + asMembers
                  + ", or as statements:\n"
                  + fragment)
          .isEmpty();
    }
  }

  private List<String> compile(Block fragment, String placeholder) throws IOException {
    String source = template().replace(placeholder, fragment.text());
    return SourceFiles.compile(Map.of("Snippet", source), classes);
  }

  private static List<Block> fragments(Page page) {
    return page.blocks("java").stream().filter(block -> block.file().isEmpty()).toList();
  }

  private static String template() throws IOException {
    try (InputStream in =
        JavaSnippetsTest.class.getResourceAsStream("/documents/snippet.java.txt")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
