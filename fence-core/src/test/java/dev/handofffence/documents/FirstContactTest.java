package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Limits what a newcomer reads before a first job runs. */
class FirstContactTest {

  private final String tutorial = read("docs/getting-started.md");

  @Test
  void readme_hasAtMost140Lines() {
    assertThat(read("README.md").lines()).hasSizeLessThanOrEqualTo(140);
  }

  @Test
  void tutorial_hasAtMost1000WordsIncludingItsCode() {
    assertThat(Pattern.compile("\\S+").matcher(tutorial).results().count())
        .isLessThanOrEqualTo(1_000);
  }

  @Test
  void tutorialsContractAndDefinition_haveAtMostTenLines() {
    String job =
        tutorial.substring(
            tutorial.indexOf("static final WorkContract"), tutorial.indexOf("static boolean"));

    assertThat(job).contains("WorkDefinition.of");
    assertThat(job.lines().filter(line -> !line.isBlank())).hasSizeLessThanOrEqualTo(10);
  }

  private static String read(String page) {
    return Page.of(Page.REPOSITORY.resolve(page)).text();
  }
}
