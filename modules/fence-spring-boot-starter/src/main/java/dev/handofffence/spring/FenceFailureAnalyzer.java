package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/** Says in two sentences why the application does not start, and what helps. */
final class FenceFailureAnalyzer implements FailureAnalyzer {

  @Override
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      FailureAnalysis analysis = analysisOf(cause);
      if (analysis != null) {
        return analysis;
      }
    }
    return null;
  }

  private static @Nullable FailureAnalysis analysisOf(Throwable cause) {
    if (cause instanceof SetupException setup) {
      return new FailureAnalysis(setup.getMessage(), setup.fix(), setup);
    } else if (cause instanceof FenceException refused) {
      return new FailureAnalysis(refused.getMessage(), fix(refused.problem()), refused);
    } else if (cause instanceof UnsupportedClassVersionError error && isOfJooq(error)) {
      return new FailureAnalysis(
          "The jOOQ of this application needs a newer Java than "
              + Runtime.version().feature()
              + ": jOOQ 3.20 and later need Java 21.",
          "Run the application on Java 21 or later, or set the property jooq.version of your build"
              + " to 3.19.39.",
          error);
    }
    return null;
  }

  private static boolean isOfJooq(UnsupportedClassVersionError error) {
    return String.valueOf(error.getMessage()).contains("org/jooq/");
  }

  /** Names the property where there is one; the catalog speaks to applications without Spring. */
  private static String fix(Problem problem) {
    return switch (problem) {
      case SCHEMA_MISSING, SCHEMA_TOO_OLD, EPOCH_MISMATCH ->
          "Set fence.schema=deploy, so that the application migrates the schema at its start, or"
              + " call WorkStore.deploy() before it starts.";
      case STORE_UNAVAILABLE ->
          "Check spring.datasource.url, the network and the server. With fence.owner or"
              + " fence.dispatcher also check their names and passwords.";
      case STORE_MISMATCH ->
          "Check spring.datasource.url and fence.store-id: the database is another one.";
      case SCHEMA_INCONSISTENT ->
          "With restricted logins set fence.schema=deploy and fence.owner once, which grants them."
              + " Otherwise: "
              + problem.fix();
      default -> problem.fix();
    };
  }
}
