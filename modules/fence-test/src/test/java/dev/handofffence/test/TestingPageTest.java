package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that the snippets in docs/guides/testing.md come from this module's tests. The page's
 * complete test belongs to the tutorial, which the module tutorial-tests runs.
 */
final class TestingPageTest {

  static final Path PAGE = Path.of("../../docs/guides/testing.md");

  private static final Path SOURCES = Path.of("src/test/java/dev/handofffence/test");

  /**
   * Matches a Java code block in Markdown. Group 1 is the name of the quoted file, and group 2 is
   * the code.
   */
  private static final Pattern BLOCK =
      Pattern.compile("^```java (\\w+\\.java)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  @Test
  void everyExample_isPartOfATest() throws IOException {
    List<MatchResult> examples = BLOCK.matcher(Files.readString(PAGE)).results().toList();
    assertThat(examples).isNotEmpty();
    for (MatchResult example : examples) {
      String source = Files.readString(SOURCES.resolve(example.group(1)));
      assertThat(normalizeWhitespace(source)).contains(normalizeWhitespace(example.group(2)));
    }
  }

  static String normalizeWhitespace(String text) {
    return text.replaceAll("\\s+", " ");
  }
}
