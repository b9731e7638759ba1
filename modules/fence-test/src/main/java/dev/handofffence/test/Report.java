package dev.handofffence.test;

import dev.handofffence.WorkContract;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Builds the assertion error of {@link TestWorker#verifyFailureModes}. The message lists each
 * executor bug ({@link Mistake}) together with the test cases ({@link FaultScenario}) that revealed
 * the bug.
 */
final class Report {

  private static final System.Logger LOG = System.getLogger(TestWorker.class.getName());
  private static final int MAX_LISTED = 5;
  private static final int LINE_WIDTH = 100;

  private final WorkContract<?, ?> contract;
  private final Map<Mistake, List<ScenarioResult>> results = new EnumMap<>(Mistake.class);
  private final Set<Class<?>> mappedTypes = new LinkedHashSet<>();
  private final Set<Class<?>> reachedTypes = new HashSet<>();

  Report(WorkContract<?, ?> contract) {
    this.contract = contract;
  }

  void add(ScenarioResult result) {
    for (RecordedAttempt attempt : result.run().attempts()) {
      mappedTypes.addAll(attempt.mappedTypes());
      attempt.reachedMapping().ifPresent(reachedTypes::add);
    }
    for (Mistake mistake : result.mistakes()) {
      List<ScenarioResult> seen = results.computeIfAbsent(mistake, key -> new ArrayList<>());
      // A batch has a result for each of its jobs.
      if (seen.stream().noneMatch(other -> other.run().equals(result.run()))) {
        seen.add(result);
      }
    }
  }

  /**
   * Throws if there are mistakes, and names the {@code ifThrown} mappings that no scenario has
   * reached. Call it only after all scenarios have run, because a later one could still reach a
   * mapping.
   */
  void finish() {
    List<String> unreached =
        mappedTypes.stream()
            .filter(type -> !reachedTypes.contains(type))
            .map(type -> "ifThrown(" + type.getSimpleName() + ")")
            .toList();
    if (unreached.isEmpty()) {
      throwIfAny();
      return;
    }
    String note =
        wrap(
            "No scenario reached these mappings of "
                + contract
                + ": "
                + String.join(", ", unreached)
                + ". To test them, supply the provider's own responses with mayDecline, ProviderProxy.errorBody or FakeProvider.mayThrow.");
    throwIfAny("\n\n" + note);
    LOG.log(System.Logger.Level.WARNING, note);
  }

  boolean isEmpty() {
    return results.isEmpty();
  }

  void throwIfAny() {
    throwIfAny("");
  }

  private void throwIfAny(String suffix) {
    if (!results.isEmpty()) {
      AssertionError failure =
          new AssertionError(
              results.entrySet().stream()
                  .map(entry -> describe(entry.getKey(), entry.getValue()))
                  .collect(
                      Collectors.joining(
                          "\n\n",
                          "The executor of "
                              + contract
                              + " is not safe with "
                              + contract.providerSafety()
                              + ".\n\n",
                          suffix)));
      results.values().stream()
          .flatMap(group -> group.get(0).run().errors())
          .distinct()
          .limit(MAX_LISTED)
          .forEach(failure::addSuppressed);
      throw failure;
    }
  }

  private static String describe(Mistake mistake, List<ScenarioResult> results) {
    ScenarioResult first = results.get(0);
    StringBuilder text = new StringBuilder(mistake.symptom());
    text.append("\n  Seen when ").append(first.run().scenario().description()).append(':');
    List<RecordedAttempt> attempts = first.run().attempts();
    for (RecordedAttempt attempt : attempts) {
      text.append("\n    attempt ")
          .append(attempts.indexOf(attempt) + 1)
          .append(
              attempt.work().workId().equals(first.work().workId()) ? ": " : " of another job: ")
          .append(String.join(", ", attempt.events()));
    }
    first
        .run()
        .lookupFailure()
        .ifPresent(e -> text.append("\n    The reconciler threw ").append(e));
    first
        .run()
        .completionFailure()
        .ifPresent(e -> text.append("\n    The completion callback threw ").append(e));
    text.append("\n    Final state: ")
        .append(first.describeFinalState())
        .append(". The provider applied ")
        .append(first.effects())
        .append(first.effects() == 1 ? " effect." : " effects.");
    if (results.size() > 1) {
      text.append("\n  Also when ").append(listScenarios(results.subList(1, results.size())));
    }
    text.append("\n  Fix: ").append(mistake.fix());
    return text.toString().lines().map(Report::wrap).collect(Collectors.joining("\n"));
  }

  /** Wraps a long line with a hanging indent. */
  private static String wrap(String line) {
    String indent = " ".repeat(line.length() - line.stripLeading().length() + 2);
    StringBuilder text = new StringBuilder();
    String rest = line;
    for (int end = rest.lastIndexOf(' ', LINE_WIDTH);
        rest.length() > LINE_WIDTH && end > indent.length();
        end = rest.lastIndexOf(' ', LINE_WIDTH)) {
      text.append(rest, 0, end).append('\n');
      rest = indent + rest.substring(end + 1);
    }
    return text.append(rest).toString();
  }

  private static String listScenarios(List<ScenarioResult> results) {
    String listed =
        results.stream()
            .limit(MAX_LISTED)
            .map(result -> result.run().scenario().description())
            .collect(Collectors.joining("; "));
    int more = results.size() - MAX_LISTED;
    return more > 0 ? listed + "; and in " + more + " more cases" : listed + ".";
  }
}
