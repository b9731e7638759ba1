package dev.handofffence.documents;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A documentation page or another text file in the repository. */
record Page(String name, String text) {

  static final Path REPOSITORY = Path.of("..");

  private static final Pattern BLOCK =
      Pattern.compile("^```(\\w*) ?([^\n]*)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
  private static final Pattern INLINE = Pattern.compile("(?<!`)`([^`\n]+)`(?!`)");

  /**
   * A fenced code block.
   *
   * @param language the word after the opening backticks, or empty
   * @param file the file name that follows the language, or empty
   */
  record Block(String language, String file, String text) {}

  /** Returns all documentation pages. */
  static List<Page> all() {
    return withSuffix(".md");
  }

  /** Returns the repository's files with one of the suffixes, excluding build output. */
  static List<Page> withSuffix(String... suffixes) {
    return files(REPOSITORY)
        .filter(file -> Stream.of(suffixes).anyMatch(file.toString()::endsWith))
        .sorted()
        .map(Page::of)
        .toList();
  }

  /**
   * Lists files recursively. Skips hidden entries other than {@code .github}. Also skips build
   * directories, where concurrent tests create and delete files.
   */
  private static Stream<Path> files(Path path) {
    if (!Files.isDirectory(path)) {
      return Stream.of(path);
    }
    try (Stream<Path> children = Files.list(path)) {
      return children
          .filter(child -> !child.getFileName().toString().matches("target|\\.(?!github).*"))
          .flatMap(Page::files)
          .toList()
          .stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Page of(Path file) {
    try {
      return new Page(REPOSITORY.relativize(file).toString(), Files.readString(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  List<Block> blocks() {
    return BLOCK
        .matcher(text)
        .results()
        .map(found -> new Block(found.group(1), found.group(2), found.group(3)))
        .toList();
  }

  List<Block> blocks(String language) {
    return blocks().stream().filter(block -> block.language().equals(language)).toList();
  }

  /** Returns the lines of shell blocks and all inline code spans. */
  List<String> commands() {
    List<String> commands = new ArrayList<>();
    blocks().stream()
        .filter(block -> block.language().isEmpty() || block.language().equals("sh"))
        .forEach(block -> commands.addAll(block.text().lines().toList()));
    Matcher inline = INLINE.matcher(BLOCK.matcher(text).replaceAll(""));
    inline.results().forEach(found -> commands.add(found.group(1)));
    return commands;
  }

  @Override
  public String toString() {
    return name;
  }
}
