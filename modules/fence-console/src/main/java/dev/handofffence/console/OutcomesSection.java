package dev.handofffence.console;

import dev.handofffence.tools.OutcomeView;
import dev.handofffence.tools.WorkDetails;
import java.util.List;

/** Shows what each source has reported about a job. No report is highlighted as the right one. */
record OutcomesSection(WorkDetails details) {

  Html render() {
    List<Html> entries = details.outcomes().stream().map(OutcomesSection::entry).toList();
    return entries.isEmpty()
        ? Html.EMPTY
        : Layout.section("Outcomes", Html.of("<ol class=\"timeline\">\n{}</ol>", entries));
  }

  /** Whether the provider has answered an attempt with an operation that finishes later. */
  static boolean wasAccepted(WorkDetails details, int leaseGeneration) {
    return details.outcomes().stream()
        .anyMatch(outcome ->
            outcome.kind() == OutcomeView.Kind.ACCEPTED
                && outcome.leaseGeneration() == leaseGeneration);
  }

  private static Html entry(OutcomeView outcome) {
    return Html.of(
        "<li>{}<strong>{}</strong> {}<span class=\"why\">{}{}</span></li>\n",
        Labels.timestamp(outcome.recordedAt()),
        Labels.capitalized(outcome.kind()),
        outcome.code().map(Labels::code),
        source(outcome.source()),
        outcome.reference().map(id -> Html.of(", about {}", Labels.code(id))));
  }

  private static String source(OutcomeView.Source source) {
    return switch (source) {
      case WORKER -> "From the provider's response";
      case APPLICATION -> "From a webhook or the application";
      case RECONCILER -> "From a lookup";
      case SETTLEMENT -> "From a settlement report";
      case OPERATOR -> "From an operator";
    };
  }
}
