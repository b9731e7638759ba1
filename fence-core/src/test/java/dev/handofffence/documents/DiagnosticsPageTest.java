package dev.handofffence.documents;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * Compares docs/reference/diagnostics.md with {@link Problem}. Regenerate the page with {@code
 * -Dfence.docs.write=true}.
 */
class DiagnosticsPageTest {

  private static final Path PAGE = Path.of("../docs/reference/diagnostics.md");

  @Test
  void page_matchesTheCatalog() throws IOException {
    if (Boolean.getBoolean("fence.docs.write")) {
      Files.writeString(PAGE, page());
    }
    assertThat(PAGE)
        .content()
        .as("regenerate the page with \"-Dfence.docs.write=true\"")
        .isEqualTo(page());
  }

  @Test
  void codes_areUnique() {
    assertThat(Arrays.stream(Problem.values()).map(Problem::code))
        .as(
            "give a new problem the number after the highest of its range: DUR1xx for a call or a job, DUR4xx for the store or a worker")
        .doesNotHaveDuplicates();
  }

  @Test
  @DisabledIfSystemProperty(
      named = "fence.docs.write",
      matches = "true",
      disabledReason = "the build has packaged the page before it was regenerated")
  void docsUri_resolvesToTheEntry() throws IOException {
    for (Problem problem : Problem.values()) {
      try (InputStream page = problem.docs().toURL().openStream()) {
        assertThat(new String(page.readAllBytes(), StandardCharsets.UTF_8))
            .contains("\n## " + problem.docs().getFragment().toUpperCase(Locale.ROOT) + "\n");
      }
    }
  }

  private static String page() {
    return """
    # Diagnostics

    Each error has a stable code, a likely cause and a fix. This page is generated from `dev.handofffence.Problem`.

    """
        + Arrays.stream(Problem.values()).map(DiagnosticsPageTest::entry).collect(joining("\n"));
  }

  private static String entry(Problem problem) {
    return """
    ## %s

    **%s** %s

    Fix: %s
    """
        .formatted(problem.code(), problem.message(), problem.cause(), problem.fix())
        .replaceAll("(?m)(?:^|\\G)(?=.{161})(.{1,150}) ", "$1\n"); // wrap long lines
  }
}
