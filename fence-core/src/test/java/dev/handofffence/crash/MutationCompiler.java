package dev.handofffence.crash;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Compiles mutated copies of the library's source files. Tests put the resulting classes first on a
 * child JVM's class path.
 */
final class MutationCompiler {

  private static final Path SOURCES = Path.of("src/main/java/dev/handofffence/internal");

  private MutationCompiler() {}

  /**
   * A text replacement in one source file.
   *
   * @param file the path relative to the internal package, without the extension
   * @param original text that must occur exactly once, ignoring line breaks
   */
  record Mutation(String file, String original, String replacement) {

    String applyTo(String source) {
      Pattern pattern =
          Pattern.compile(
              Arrays.stream(original.split("\\s+"))
                  .map(Pattern::quote)
                  .collect(Collectors.joining("\\s+")));
      List<MatchResult> found = pattern.matcher(source).results().toList();
      if (found.size() != 1) {
        throw new IllegalStateException(
            "Expected one match in %s, but found %d. Update the mutation that searches for: %s"
                .formatted(file, found.size(), original));
      }
      return source.substring(0, found.get(0).start())
          + replacement
          + source.substring(found.get(0).end());
    }
  }

  /**
   * Compiles the mutated files in an empty directory and returns the class output directory.
   *
   * @throws IllegalStateException if a mutation's original text does not occur exactly once, or if
   *     the mutated source does not compile
   */
  static Path compile(List<Mutation> mutations, Path directory) throws IOException {
    Map<String, String> sources = apply(mutations);
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Path copy = directory.resolve("sources").resolve(source.getKey() + ".java");
      Files.createDirectories(copy.getParent());
      Files.writeString(copy, source.getValue());
    }
    return compile(
        sources.keySet().stream()
            .map(file -> directory.resolve("sources").resolve(file + ".java"))
            .toList(),
        Files.createDirectory(directory.resolve("classes")).toString());
  }

  /** Returns the mutated source of each affected file. */
  static Map<String, String> apply(List<Mutation> mutations) throws IOException {
    Map<String, String> sources = new TreeMap<>();
    for (Mutation mutation : mutations) {
      String source = sources.get(mutation.file());
      sources.put(
          mutation.file(),
          mutation.applyTo(
              source == null
                  ? Files.readString(SOURCES.resolve(mutation.file() + ".java"))
                  : source));
    }
    return sources;
  }

  private static Path compile(List<Path> sources, String classes) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    StringWriter messages = new StringWriter();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      List<String> options =
          List.of(
              "-proc:none", "-nowarn", "-d", classes, "-cp", System.getProperty("java.class.path"));
      if (!compiler
          .getTask(messages, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
          .call()) {
        throw new IllegalStateException("The mutated source does not compile: " + messages);
      }
    }
    return Path.of(classes);
  }
}
