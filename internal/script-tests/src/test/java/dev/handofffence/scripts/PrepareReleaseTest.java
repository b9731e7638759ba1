package dev.handofffence.scripts;

import static dev.handofffence.scripts.StubbedProject.REPOSITORY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code .ci/prepare-release} on a copy of the pages and POMs. */
@Tag("slow")
class PrepareReleaseTest {

  private static final String SCRIPT = ".ci/prepare-release";
  private static final String ARGUMENTS =
      "v99.0.0 --namespace org.example.a-b --security-contact security@example.org";

  private record Page(String name, String text) {}

  private final List<Page> originals = new ArrayList<>();
  private Path copy;

  @BeforeEach
  void copyFiles(@TempDir Path folder) throws IOException {
    copy = folder;
    List<Path> files = new ArrayList<>(SourceFiles.in(REPOSITORY, ".md"));
    files.addAll(SourceFiles.in(REPOSITORY, "pom.xml"));
    files.add(REPOSITORY.resolve(SCRIPT));
    for (Path file : files) {
      originals.add(new Page(REPOSITORY.relativize(file).toString(), Files.readString(file)));
    }
    for (Page page : originals) {
      Path file = copy.resolve(page.name());
      Files.createDirectories(file.getParent());
      Files.writeString(file, page.text());
    }
  }

  @Test
  void release_leavesNothingToEditByHand() throws Exception {
    String group = element("groupId", "pom.xml");
    String version = element("fence.version", "docs/getting-started.md");

    run(ARGUMENTS, 0);

    for (Page page : copies()) {
      assertThat(page.text()).as(page.name()).doesNotContain(group + "</groupId>", group + ":");
      if (page.name().matches("(docs/.*|README|SECURITY)\\.md")) {
        assertThat(page.text().replace('\n', ' '))
            .as(page.name())
            .doesNotContain("-SNAPSHOT", ":" + version, ">" + version + "<")
            .doesNotContain("not been released", "mavenLocal", "does not have a security contact");
      }
    }
    assertThat(copy.resolve("docs/getting-started.md"))
        .content(UTF_8)
        .contains("org.example.a-b:fence-core:99.0.0\"", "import dev.handofffence.");
    assertThat(copy.resolve("CHANGELOG.md"))
        .content(UTF_8)
        .contains("## [Unreleased]\n\n## [99.0.0] - 2");
    assertThat(copy.resolve("SECURITY.md")).content(UTF_8).contains("<security@example.org>");
  }

  @Test
  void repetition_changesNothing() throws Exception {
    run(ARGUMENTS, 0);
    List<Page> prepared = copies();
    run(ARGUMENTS, 0);
    assertThat(copies()).isEqualTo(prepared);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "99.0.0 --security-contact a@example.org",
        "v99.0.0-SNAPSHOT --security-contact a@example.org",
        ARGUMENTS + " --namespace a/b",
        ARGUMENTS + " --security-contact nobody",
        ARGUMENTS + " --namespace",
        ARGUMENTS + " --other value"
      })
  void invalidArgument_changesNothing(String arguments) throws Exception {
    run(arguments, 1);
    assertThat(copies()).isEqualTo(originals);
  }

  private void run(String arguments, int status) throws Exception {
    Process process =
        new ProcessBuilder(("bash " + SCRIPT + " " + arguments).split(" ", -1))
            .directory(copy.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(status);
  }

  private List<Page> copies() throws IOException {
    List<Page> pages = new ArrayList<>();
    for (Page page : originals) {
      pages.add(new Page(page.name(), Files.readString(copy.resolve(page.name()))));
    }
    return pages;
  }

  private String element(String name, String file) throws IOException {
    return Pattern.compile("<" + name + ">([^<]+)")
        .matcher(Files.readString(copy.resolve(file)))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }
}
