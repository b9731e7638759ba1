package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The versions that the setup guide promises must be those that the builds test. */
class SupportedVersionsTest {

  @ParameterizedTest
  @CsvSource({
    "JDK, maven.compiler.release, maven.compiler.release",
    "jOOQ, oldest_jooq, newest_jooq",
    "'jOOQ plugin, with `fence-codegen`', oldest_jooq_plugin, newest_jooq",
    "Flyway, oldest_flyway, flyway.version",
    "pgjdbc, oldest_pgjdbc, postgresql.version"
  })
  void promisedRange_isTested(String component, String oldest, String newest) {
    String row =
        "\\Q| %s | %s\\E[ ;][^|]*\\Q| %s \\E"
            .formatted(component, version(oldest), version(newest));

    assertThat(read("docs/operations/setup.md")).containsPattern(row);
  }

  /** Returns a property of the POM, or a variable of the release checks. */
  private static String version(String name) {
    return Pattern.compile("(?m)(?:^%1$s=|<%1$s>)([\\d.]+)".formatted(name))
        .matcher(read("pom.xml") + read(".ci/lib/versions.sh"))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  private static String read(String file) {
    return Page.of(Page.REPOSITORY.resolve(file)).text();
  }
}
