package dev.handofffence.documents;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Enforces the glossary's list of terms to avoid and the Markdown line limit. */
class VocabularyTest {

  private static final int MAX_LINE_LENGTH = 160;
  private static final Page GLOSSARY = Page.of(Page.REPOSITORY.resolve("docs/glossary.md"));

  @Test
  void files_useNoDiscouragedTerms() {
    Pattern terms = discouragedTerms();
    List<String> violations =
        Page.withSuffix(".md", ".java", ".sql").stream()
            .filter(file -> !file.equals(GLOSSARY))
            .flatMap(file -> terms.matcher(file.text()).results().map(m -> file + ": " + m.group()))
            .toList();

    assertThat(violations).as("terms listed in docs/glossary.md#terms-to-avoid").isEmpty();
  }

  @Test
  void markdownLines_fitTheLimit() {
    List<String> violations =
        Page.withSuffix(".md").stream()
            .flatMap(
                page ->
                    page.text()
                        .lines()
                        .filter(line -> line.length() > MAX_LINE_LENGTH)
                        .map(line -> page + ": " + line))
            .toList();

    assertThat(violations).as("lines over %d characters", MAX_LINE_LENGTH).isEmpty();
  }

  /**
   * Returns a pattern that matches the discouraged terms as whole words. Only the first letter of
   * each term is case-insensitive.
   */
  private static Pattern discouragedTerms() {
    String table = GLOSSARY.text().substring(GLOSSARY.text().indexOf("| Avoid |"));
    return Pattern.compile(
        Pattern.compile("`(\\w)([\\w ]+)`")
            .matcher(table)
            .results()
            .map(term -> "(?i:" + term.group(1) + ")" + term.group(2))
            .collect(joining("|", "\\b(?:", ")\\b")));
  }
}
