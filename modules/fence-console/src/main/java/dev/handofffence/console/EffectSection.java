package dev.handofffence.console;

import dev.handofffence.WorkState;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.NextStep;
import dev.handofffence.tools.OutcomeView;
import dev.handofffence.tools.PermitView;
import dev.handofffence.tools.WorkContent;
import dev.handofffence.tools.WorkDetails;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The top of the job page: whether the effect happened, the job's status, and its provider key and
 * reference.
 *
 * @param flowWait the pause, limit, hold or circuit breaker that delays the job, if any
 * @param content the payload and result, or empty if the user may not read them or they cannot be
 *     decrypted
 */
record EffectSection(
    WorkDetails details,
    boolean isInChain,
    Optional<FlowWait> flowWait,
    Optional<NextStep> nextStep,
    Optional<WorkContent> content) {

  /**
   * The longest result shown in this section. Longer results appear only in the section of the page
   * that shows the payload.
   */
  private static final int MAX_RESULT_BYTES = 200;

  Html render() {
    WorkView work = details.work();
    return Html.of(
        """
        <section class="effect {}"><h2>Did the effect happen{}? <strong>{}</strong></h2>
        <p>{} {}</p>
        <dl><dt>State</dt><dd class="situation">{} {} {}</dd>{}{}{}{}{}{}</dl></section>
        """,
        Labels.lower(work.effect()),
        isInChain ? " through this job" : "",
        Labels.capitalized(work.effect()),
        describeEffect(),
        nextStep.map(NextStep::description),
        Labels.status(work),
        details
            .runningAttempt()
            .filter(attempt -> work.status() == DisplayStatus.RUNNING)
            .map(Labels::running)
            .orElseGet(() -> Labels.situation(work, flowWait)),
        Labels.outcomeCode(work),
        work.lastLookup().map(EffectSection::lastLookup),
        // For a checking job, Labels.situation() above already shows the time of the next lookup.
        work.nextLookupAt()
            .filter(time -> work.status() != DisplayStatus.CHECKING)
            .map(time -> Layout.detail("Next lookup", Labels.timestamp(time))),
        Layout.detail("Provider key", Labels.code(work.providerKey())),
        details.reference().map(reference -> Layout.detail("Reference", Labels.code(reference))),
        otherOperations(),
        result());
  }

  /** Renders the further operations that were reported as applied, such as a second charge. */
  private List<Html> otherOperations() {
    return details.outcomes().stream()
        .filter(outcome -> outcome.kind() == OutcomeView.Kind.APPLIED)
        .flatMap(outcome -> outcome.reference().stream())
        .distinct()
        .filter(reference -> !details.reference().orElse(reference).equals(reference))
        .map(reference -> Layout.detail("Also reported as applied", Labels.code(reference)))
        .toList();
  }

  private static Html lastLookup(LookupView lookup) {
    return Layout.detail("Last lookup", Labels.lookup(lookup));
  }

  private Optional<Html> result() {
    return content
        .filter(stored -> Set.of("text", "json").contains(stored.resultFormat()))
        .flatMap(WorkContent::result)
        .filter(bytes -> bytes.length <= MAX_RESULT_BYTES)
        .map(bytes ->
            Layout.detail("Result", Labels.code(new String(bytes, StandardCharsets.UTF_8))));
  }

  private String describeEndWithoutEffect() {
    return details.work().isReversed()
        ? "The provider has reversed the operation."
        : "The job finished without an effect.";
  }

  /** Explains the code {@code lease_expired} if the latest attempt ended with it. */
  private String describeLostWorker() {
    return details.permits().stream()
        .max(Comparator.comparingInt(PermitView::attempt))
        .filter(latest -> latest.code().equals(Optional.of("lease_expired")))
        .flatMap(PermitView::handedOffAt)
        .map(any -> "The worker stopped responding after it was cleared to send. ")
        .orElse("");
  }

  private String describeEffect() {
    WorkState state = details.work().state();
    if (details.work().isPurged()) {
      return "The payload and history were purged. Only the final state and the effect remain.";
    }
    return switch (details.work().effect()) {
      case YES ->
          state == WorkState.SUCCEEDED
              ? "The effect is confirmed."
              : "The effect is confirmed, although the job is not marked as succeeded.";
      case NO ->
          state.isTerminal() ? describeEndWithoutEffect() : "Not so far. The job has not finished.";
      case UNKNOWN ->
          switch (state) {
            case LEASED -> "An attempt is in progress.";
            case PENDING -> "The provider accepted the request and will report the outcome later.";
            case READY, SUSPENDED ->
                describeLostWorker() + "A request may have reached the provider.";
            case FAILED, CANCELED ->
                "A late report, a failover or a restore has made the job's outcome ambiguous.";
            case SUCCEEDED -> "A later outcome contradicts the job's state.";
          };
    };
  }
}
