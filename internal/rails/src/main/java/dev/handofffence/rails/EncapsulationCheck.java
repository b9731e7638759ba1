package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Verifies that code that uses internal classes fails to compile against the published artifacts,
 * with the expected errors.
 */
record EncapsulationCheck(RailRun run, Consumers consumers) {

  private static final String NOT_VISIBLE = "package dev.handofffence.%s is not visible";

  private static final Map<String, String> MODULAR =
      Map.of(
          "BindsAFence", NOT_VISIBLE.formatted("internal.handoff"),
          "ForgesAClaim", NOT_VISIBLE.formatted("internal.dispatch"),
          "WritesNativeRows", NOT_VISIBLE.formatted("generated.tables"));

  private static final Map<String, String> CLASSPATH =
      Map.of(
          "BindsAFence", "is not public in dev.handofffence.internal.handoff.Invocation",
          "ImplementsTheToken", "class is not allowed to extend sealed class",
          "MakesAFence", "InvocationFence is not public in dev.handofffence.internal.handoff");

  void verify() throws IOException {
    run.maven("encapsulation control", project("allowed"), consumers.arguments("compile"));
    mustFail("modular", MODULAR);
    mustFail("classpath", CLASSPATH);
  }

  private Path project(String kind) throws IOException {
    Path project = run.path("encapsulation-" + kind);
    Path sources = project.resolve("src/main/java");
    Path packed = consumers.packed().resolve("encapsulation");
    Folders.copy(packed.resolve("pom.xml"), project.resolve("pom.xml"));
    Folders.copy(packed.resolve("allowed"), sources);
    Folders.copy(packed.resolve(kind), sources);
    if (kind.equals("classpath")) {
      Files.delete(sources.resolve("module-info.java"));
    }
    return project;
  }

  private void mustFail(String kind, Map<String, String> expectedErrors) throws IOException {
    String step = "encapsulation " + kind;
    if (run.tryMaven(step, project(kind), consumers.arguments("compile")) == 0) {
      throw new RailException(step + " compiles");
    }
    Map<String, String> actualErrors = errors(run.log(step));
    boolean isAsExpected =
        actualErrors.keySet().equals(expectedErrors.keySet())
            && actualErrors.entrySet().stream()
                .allMatch(
                    error ->
                        error.getValue().contains(expectedError(expectedErrors, error.getKey())));
    if (!isAsExpected) {
      throw new RailException(step + " failed with unexpected errors: " + actualErrors);
    }
  }

  private static String expectedError(Map<String, String> expectedErrors, String file) {
    return Objects.requireNonNull(expectedErrors.get(file), file);
  }

  /** Returns compiler errors by class name. */
  private static Map<String, String> errors(Path log) throws IOException {
    try (var lines = Files.lines(log)) {
      return lines
          .filter(line -> line.matches("\\[ERROR].*\\.java:\\[.*"))
          .collect(
              Collectors.toMap(
                  line -> line.replaceFirst(".*/([A-Za-z]+)\\.java:\\[.*", "$1"),
                  line -> line,
                  (first, second) -> first.equals(second) ? first : first + second,
                  TreeMap::new));
    }
  }
}
