package dev.handofffence.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Executes a tutorial: writes its files, runs its commands and checks their output. */
final class GettingStartedPage {

  private static final Path PAGES = Path.of("../docs");

  private static final Pattern BLOCK =
      Pattern.compile("^```(\\w+) ?([^\n]*)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  /**
   * A fenced code block.
   *
   * @param file the file to which the block's text is written; empty if the block shows commands or
   *     their output
   */
  private record Block(String language, String file, String text) {}

  /** Runs one command as a reader of the tutorial would, and returns the output. */
  @FunctionalInterface
  interface Shell {
    String run(String command) throws Exception;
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

  /** Executes the tutorial's steps in order and returns the created files. */
  List<Path> runSteps(Shell shell) throws Exception {
    List<Path> files = new ArrayList<>();
    String output = "";
    for (Block block : blocks) {
      if (!block.file().isEmpty()) {
        files.add(write(block));
      } else if (block.language().equals("sh")) {
        for (String command : block.text().lines().toList()) {
          output = shell.run(command);
        }
      } else if (!block.language().equals("xml")) { // XML without a file name is part of a POM
        assertThat(output.lines().map(String::strip))
            .containsSubsequence(block.text().lines().toList());
      }
    }
    return files;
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
