package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.ExitExplanation;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.WorkError;
import dev.handofffence.tools.PermitView;
import dev.handofffence.tools.WorkDetails;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Shows the attempts of a job with their handoffs and exceptions, newest first.
 *
 * @param showsMessages whether to show exception messages and stack traces, which may contain
 *     application data
 */
record AttemptsSection(WorkDetails details, List<WorkError> errors, boolean showsMessages) {

  Html render() {
    List<Html> attempts =
        details.permits().stream()
            .sorted(Comparator.comparingInt(PermitView::attempt).reversed())
            .map(this::attempt)
            .toList();
    return Html.of(
        "{}{}{}{}",
        Layout.section(
            "Attempts", attempts.isEmpty() ? Html.of("<p>No attempt is recorded.</p>") : attempts),
        latestError(ErrorSource.RESULT, "The result was changed or dropped"),
        latestError(ErrorSource.CALLBACK, "Last callback error"),
        latestError(ErrorSource.RECONCILER, "Last reconciler error"));
  }

  private Optional<Html> latestError(ErrorSource source, String title) {
    return errors.stream()
        .filter(error -> error.source() == source)
        .max(Comparator.comparing(WorkError::recordedAt))
        .map(error ->
            Layout.section(title, List.of(Labels.timestamp(error.recordedAt()), error(error))));
  }

  private Html attempt(PermitView permit) {
    List<Html> entries = new ArrayList<>();
    permit.worker().ifPresent(worker -> entries.add(Layout.detail("Worker", worker)));
    permit.destination().ifPresent(name -> entries.add(Layout.detail("Destination", name)));
    entries.add(Layout.detail("Started", Labels.timestamp(permit.grantedAt())));
    entries.add(
        Layout.detail(
            "Cleared to send",
            permit.handedOffAt().map(Labels::timestamp).orElse(Html.of("None recorded"))));
    permit
        .endedAt()
        .ifPresent(time -> entries.add(Layout.detail("Finished", Labels.timestamp(time))));
    permit
        .reference()
        .ifPresent(reference -> entries.add(Layout.detail("Reference", Labels.code(reference))));
    return Html.of(
        "<div class=\"attempt\"><h3>Attempt {} {} {}</h3><dl>{}</dl>{}</div>\n",
        permit.attempt(),
        outcome(permit),
        permit.code().map(Labels::code),
        entries,
        errors.stream()
            .filter(error ->
                error.source() == ErrorSource.ATTEMPT && error.number() == permit.leaseGeneration())
            .map(this::error)
            .toList());
  }

  private Html outcome(PermitView permit) {
    return switch (permit.state()) {
      case ADMITTED -> Labels.status(DisplayStatus.RUNNING);
      case NO_EFFECT -> Labels.badge("no", "no effect");
      case APPLIED ->
          details.work().effect() == Effect.YES
              ? Labels.badge("succeeded", "effect happened")
              : Labels.badge("plain", "reported as applied");
      case UNKNOWN ->
          OutcomesSection.wasAccepted(details, permit.leaseGeneration())
              ? Labels.badge("pending", "accepted")
              : Labels.badge("unknown", "ambiguous");
    };
  }

  /**
   * Renders a stored error. The text that an executor has passed to {@code WorkExit.explanation} is
   * also stored as one, with the class {@link ExitExplanation}. Nothing was thrown in that case, so
   * it is shown without a class name or a stack trace.
   */
  private Html error(WorkError error) {
    boolean isExplanation = error.exceptionClass().equals(ExitExplanation.class.getName());
    Optional<Html> trace =
        isExplanation
            ? Optional.empty()
            : Optional.of(
                Html.of(
                    "<details><summary>Stack trace</summary><pre tabindex=\"0\">{}</pre></details>",
                    error.stackTrace()));
    return Html.of(
        "<div class=\"exception\"><strong>{}</strong>{}</div>",
        isExplanation ? "Explanation" : error.exceptionClass(),
        showsMessages
            ? Html.of("<p>{}</p>{}", error.message(), trace)
            : Html.of("<p>To see the error message, you need permission to read payloads.</p>"));
  }
}
