package dev.handofffence.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Executes a tutorial: writes its files, runs its commands and checks their output. */
final class GettingStartedPage {

  private static final Path PAGES = Path.of("../../docs");

  private static final Pattern BLOCK =
      Pattern.compile("^```(\\w+) ?([^\n]*)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  /**
   * A fenced code block.
   *
   * @param file the file to which the block's text is written; empty if the block shows commands or
   *     their output
   */
  private record Block(String language, String file, String text) {}

  /** The exit status of a command, and what it wrote to its standard output and error. */
  record Result(int status, String output) {

    static Result of(ProcessBuilder command) throws IOException, InterruptedException {
      Process process = command.redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return new Result(process.waitFor(), output);
    }

    String requireSuccess() {
      assertThat(status).as(output).isZero();
      return output;
    }
  }

  /** Runs one command as a reader of the tutorial would. */
  @FunctionalInterface
  interface Shell {
    Result run(String command) throws Exception;
  }

  private final Path folder;
  private final List<Block> blocks;

  /**
   * Parses a tutorial.
   *
   * @param name the Markdown file name
   * @param folder an empty project directory
   * @param adapter adapts the tutorial's text to the test environment, for example by replacing the
   *     server address
   */
  GettingStartedPage(String name, Path folder, UnaryOperator<String> adapter) throws IOException {
    this.folder = folder;
    this.blocks =
        BLOCK
            .matcher(adapter.apply(Files.readString(PAGES.resolve(name))))
            .results()
            .map(match -> new Block(match.group(1), match.group(2), match.group(3)))
            .toList();
  }

  /**
   * Follows docs/getting-started.md. Only its last command may fail, with the compile error that
   * the reader then repairs.
   */
  void follow(Shell shell) throws Exception {
    List<String> commands = commands();
    String failing = commands.get(commands.size() - 1);
    String output = "";
    for (Block block : blocks) {
      if (!block.file().isEmpty()) {
        write(block);
      } else if (!block.language().equals("sh")) {
        assertThat(output).containsSubsequence(block.text().lines().map(String::strip).toList());
        assertThat(output).doesNotContain("cents for order 2");
      } else if (block.text().strip().equals(failing)) {
        Result result = shell.run(failing);
        output = result.output();
        assertThat(result.status()).as(output).isNotZero();
      } else {
        output = shell.run(block.text().strip()).requireSuccess();
      }
    }

    Path job = folder.resolve("src/main/java/shop/Payments.java");
    Files.writeString(job, Files.readString(job).replace("MAY_CHARGE", "HAS_MANDATE"));
    assertThat(shell.run(commands.get(commands.size() - 2)).requireSuccess())
        .containsPattern("order 1\\S+ paid: YES")
        .doesNotContain("cents for order");
  }

  /** Adds the dependencies and the test of docs/guides/testing.md to the tutorial. */
  void addTest() throws IOException {
    for (Block block : blocks) {
      if (block.file().startsWith("src/test/")) {
        write(block);
      } else if (block.language().equals("kotlin")) {
        Files.writeString(
            folder.resolve("build.gradle.kts"), block.text(), StandardOpenOption.APPEND);
      } else if (block.language().equals("xml")) {
        StringBuilder pom = new StringBuilder(Files.readString(folder.resolve("pom.xml")));
        Files.writeString(
            folder.resolve("pom.xml"), pom.insert(pom.indexOf("</dependencies>"), block.text()));
      }
    }
  }

  /** Writes and returns the tutorial's files. */
  List<Path> writeFiles() throws IOException {
    List<Path> files = new ArrayList<>();
    for (Block block : blocks) {
      if (!block.file().isEmpty()) {
        files.add(write(block));
      }
    }
    return files;
  }

  /** Returns the tutorial's shell commands. */
  List<String> commands() {
    return blocks.stream()
        .filter(block -> block.language().equals("sh"))
        .flatMap(block -> block.text().lines())
        .toList();
  }

  private Path write(Block block) throws IOException {
    Path file = folder.resolve(block.file());
    Files.createDirectories(file.getParent());
    return Files.writeString(file, block.text());
  }
}
