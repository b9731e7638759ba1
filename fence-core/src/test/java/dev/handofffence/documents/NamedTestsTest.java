package dev.handofffence.documents;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the tests cited in the documentation exist and run. */
class NamedTestsTest {

  private static final Pattern CITATION = Pattern.compile("`(\\w+(?:Test|[a-z]IT))(?:\\.(\\w+))?`");
  private static final Pattern TAG = Pattern.compile("@Tag\\(\"(\\w+)\"\\)");
  private static final Pattern EXCLUDED_FROM_FULL =
      Pattern.compile("(?s)<id>full</id>.*?<fence.test.excludedGroups>([^<]*)");
  private static final Map<String, String> SOURCES =
      Stream.of("Test.java", "IT.java")
          .flatMap(suffix -> Page.withSuffix(suffix).stream())
          .collect(
              toMap(
                  file -> Path.of(file.name()).getFileName().toString(),
                  Page::text,
                  String::concat));

  @Test
  void everyCitedTest_exists() {
    List<String> missing =
        Page.all().stream()
            .flatMap(page ->
                citations(page).stream()
                    .filter(test -> !exists(test))
                    .map(test -> page + ": " + test.group()))
            .toList();

    assertThat(missing).isEmpty();
  }

  /**
   * Every test that docs/internals/verification.md cites must be enabled. If the full build ({@code
   * -Pfull}) excludes a cited test, that page must name the Maven profile that runs it.
   */
  @Test
  void everyGuarantee_runsInTheFullBuildOrNamesItsProfile() {
    Page guarantees = Page.of(Page.REPOSITORY.resolve("docs/internals/verification.md"));
    List<String> excluded = tagsExcludedFromFullBuild();

    assertThat(citations(guarantees)).hasSizeGreaterThan(30);
    for (MatchResult test : citations(guarantees)) {
      assertThat(source(test)).as(test.group()).doesNotContainPattern("@Disabled\\b");
      TAG.matcher(annotations(test))
          .results()
          .map(tag -> tag.group(1))
          .filter(excluded::contains)
          .forEach(tag ->
              assertThat(guarantees.text().lines())
                  .as("a line that names the profile for %s", test.group())
                  .anyMatch(line -> line.contains(test.group()) && line.contains("-P" + tag)));
    }
  }

  private static List<String> tagsExcludedFromFullBuild() {
    String pom = Page.of(Page.REPOSITORY.resolve("pom.xml")).text();
    return List.of(
        EXCLUDED_FROM_FULL.matcher(pom).results().findFirst().orElseThrow().group(1).split(","));
  }

  private static List<MatchResult> citations(Page page) {
    return CITATION.matcher(page.text()).results().toList();
  }

  private static boolean exists(MatchResult test) {
    return test.group(2) == null
        ? !source(test).isEmpty()
        : source(test).contains("void " + test.group(2) + "(");
  }

  /** Returns the source whose tags apply. For a method, that excludes the other methods. */
  private static String annotations(MatchResult test) {
    String source = source(test);
    if (test.group(2) == null) {
      return source;
    }
    int method = source.indexOf("void " + test.group(2) + "(");
    return source.substring(0, source.indexOf("class " + test.group(1)))
        + source.substring(source.lastIndexOf("\n\n", method), method);
  }

  private static String source(MatchResult test) {
    return SOURCES.getOrDefault(test.group(1) + ".java", "");
  }
}
