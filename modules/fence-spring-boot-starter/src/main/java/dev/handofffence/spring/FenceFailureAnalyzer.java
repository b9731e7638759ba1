package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.env.Environment;

/**
 * Describes a startup failure and how to fix it. It precedes Spring Boot's analyzers, which print
 * the value of a misnamed property, even if that is a secret.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class FenceFailureAnalyzer implements FailureAnalyzer {

  private static final String DEPLOY =
      "Set fence.schema.mode=deploy to migrate the schema at startup, or"
          + " call WorkStore.deploy() beforehand.";

  private final Environment environment;

  FenceFailureAnalyzer(Environment environment) {
    this.environment = environment;
  }

  @Override
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    for (Throwable cause : Causes.of(failure).toList()) {
      FailureAnalysis analysis = analysisOf(cause);
      if (analysis != null) {
        return analysis;
      }
    }
    return null;
  }

  private @Nullable FailureAnalysis analysisOf(Throwable cause) {
    return switch (cause) {
      case SetupException setup -> new FailureAnalysis(setup.problem(), setup.fix(), setup);
      case FenceException fence -> new FailureAnalysis(fence.getMessage(), fix(fence), fence);
      case BindException binding when FenceProperties.includes(binding.getName()) ->
          misnamedProperties(binding);
      default -> null;
    };
  }

  private static @Nullable FailureAnalysis misnamedProperties(BindException failure) {
    String fix = "Correct the name or remove the property. See docs/reference/configuration.md.";
    if (failure.getCause() instanceof UnboundConfigurationPropertiesException unbound) {
      return new FailureAnalysis(
          unbound.getUnboundProperties().stream()
              .map(FenceFailureAnalyzer::describeUnknown)
              .collect(Collectors.joining(System.lineSeparator())),
          fix,
          failure);
    } else if (failure.getCause() instanceof ConverterNotFoundException) {
      return new FailureAnalysis(
          failure.getName() + " is a group of properties, and cannot have a value.", fix, failure);
    }
    return null;
  }

  private static String describeUnknown(ConfigurationProperty property) {
    return "The property %s is unknown. Origin: %s"
        .formatted(property.getName(), property.getOrigin());
  }

  /**
   * Returns advice that names the relevant Spring properties, or the problem's general advice if no
   * property applies.
   */
  private String fix(FenceException failure) {
    Problem problem = failure.problem();
    boolean deploys = "deploy".equalsIgnoreCase(environment.getProperty("fence.schema.mode"));
    return switch (problem) {
      case SCHEMA_MISSING ->
          deploys
              ? "The schema was removed after the starter had deployed it. If Flyway cleans the"
                  + " database at startup, leave durable out of spring.flyway.schemas, and reset"
                  + " the jobs as in docs/guides/existing-application.md."
              : DEPLOY;
      case SCHEMA_TOO_OLD ->
          deploys
              ? "The starter migrates only a schema that has a Flyway history. Apply the library's"
                  + " migrations with the tool that created the schema, such as Liquibase."
              : DEPLOY;
      case EPOCH_MISMATCH -> "Update or remove fence.epoch, if it is set, and start again.";
      case STORE_UNAVAILABLE ->
          "Check spring.datasource.url, the network and the server. If fence.owner or"
              + " fence.dispatcher is set, also check those credentials."
              + " Each login needs CONNECT on the database.";
      case UNSUPPORTED_DATABASE ->
          "Set spring.datasource.url to a PostgreSQL database, or set fence.enabled=false in"
              + " profiles and tests that use another database.";
      case STORE_MISMATCH ->
          "The database contains a different store. Check spring.datasource.url and fence.store-id.";
      case SCHEMA_INCONSISTENT -> {
        // A FenceException's message ends with the problem's general advice, unless the code that
        // threw it has given more specific advice. The message is printed as the description.
        if (!String.valueOf(failure.getMessage()).endsWith(problem.fix())) {
          yield "Follow the advice in the description.";
        }
        yield deploys
            ? problem.fix()
            : "If a restricted role lacks privileges, start once with fence.schema.mode=deploy and"
                + " the owner's credentials in fence.owner. For any other inconsistency: "
                + problem.fix();
      }
      default -> problem.fix();
    };
  }
}
