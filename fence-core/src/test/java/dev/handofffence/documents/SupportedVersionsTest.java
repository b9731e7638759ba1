package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The versions that the setup guide calls tested must be those that the builds test. */
class SupportedVersionsTest {

  private final String guide = read("docs/operations/setup.md");

  @ParameterizedTest
  @CsvSource({
    "JDK, maven.compiler.release",
    "jOOQ, jooq.version",
    "Flyway, flyway.version",
    "pgjdbc, postgresql.version",
    "Jackson, jackson3.version",
    "Spring Boot, spring-boot.version"
  })
  void testedVersion_isThatOfTheBuild(String component, String property) {
    assertThat(find(guide, "\\| " + component + "[^|]*\\|[^|]*\\| (\\S+)"))
        .isEqualTo(find(read("pom.xml"), "<" + property + ">([^<]+)"));
  }

  @ParameterizedTest
  @CsvSource({"build.yml", "nightly.yml"})
  void rangeOfPostgresql_isInTheWorkflow(String workflow) {
    String range = find(guide, "\\| PostgreSQL \\|[^|]*\\| ([^|]+) \\|");
    String matrix = find(read(".github/workflows/" + workflow), "postgresql: \\[(.+)]");

    assertThat(matrix.replaceAll("\\.[\\d.]+", "").replaceAll(", .*, ", " to ")).isEqualTo(range);
  }

  private static String find(String text, String regex) {
    return Pattern.compile(regex).matcher(text).results().findFirst().orElseThrow().group(1);
  }

  private static String read(String file) {
    return Page.of(Page.REPOSITORY.resolve(file)).text();
  }
}
