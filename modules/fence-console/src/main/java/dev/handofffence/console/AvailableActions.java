package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Determines which actions the page of a job offers, with as few dry runs as possible. */
final class AvailableActions {

  /**
   * The error types that mean that an operator action does not apply to the job's state. The page
   * makes a dry run of each action, and hides the action if the dry run reports one of these
   * errors. That includes a job that has changed since the page read it, as when a worker starts it
   * just after a retry. For any other error, the page explains why the action is unavailable.
   */
  private static final Set<Problem> NOT_APPLICABLE =
      Set.of(
          Problem.TRANSITION_REJECTED,
          Problem.WORK_TERMINAL,
          Problem.NOT_AMBIGUOUS,
          Problem.REVISION_CONFLICT);

  private final PageContext context;
  private final WorkView work;
  private final Map<Action, Consequence> choices = new EnumMap<>(Action.class);
  private final Map<Action, String> obstacles = new EnumMap<>(Action.class);
  private final Map<Action, CommandResult> dryRuns = new EnumMap<>(Action.class);

  private AvailableActions(PageContext context, WorkView work) {
    this.context = context;
    this.work = work;
  }

  static AvailableActions of(PageContext context, WorkView work) {
    AvailableActions available = new AvailableActions(context, work);
    for (Action action : Action.values()) {
      available.examine(action);
    }
    return available;
  }

  /** Returns the actions that can be applied, with what each would do. */
  Map<Action, Consequence> choices() {
    return choices;
  }

  /** Returns the actions that fit the job's state but are unavailable, with the reason. */
  Map<Action, String> obstacles() {
    return obstacles;
  }

  private void examine(Action action) {
    if (isHidden(action)) {
      return;
    }
    Optional<String> pointless = action.pointlessFor(work);
    if (pointless.isPresent()) {
      obstacles.put(action, pointless.get());
    } else if (action == Action.CANCEL && !work.state().isTerminal()) {
      // Canceling an unfinished job needs no dry run. It is never refused, and ends the job unless
      // the job may have had its effect.
      choices.put(action, work.effect() == Effect.NO ? Consequence.ENDED : Consequence.NOT_SENT);
    } else {
      examine(action, dryRunFor(action));
    }
  }

  /** Only a ready job can be rescheduled, and a succeeded one has nothing left to cancel. */
  private boolean isHidden(Action action) {
    return (action == Action.RESCHEDULE && work.state() != WorkState.READY)
        || (action == Action.CANCEL && work.state() == WorkState.SUCCEEDED);
  }

  private void examine(Action action, CommandResult dryRun) {
    Optional<Problem> refusal = dryRun.refused().keySet().stream().findAny();
    if (refusal.isEmpty()) {
      dryRun.preview().consequences().keySet().forEach(each -> choices.put(action, each));
    } else if (action == Action.APPLIED && refusal.get() == Problem.SENDER_AWAITED) {
      // The refusal is that of the RULED_OUT dry run, which APPLIED shares. While a worker may
      // still send the request, nobody can state that the job had no effect. A success can still be
      // recorded.
      choices.put(action, Consequence.MARKED_AS_APPLIED);
    } else if (!NOT_APPLICABLE.contains(refusal.get())) {
      obstacles.put(action, reason(refusal.get()));
    }
  }

  /**
   * Returns an action's dry run. The three findings (applied, rejected and ruled out) are normally
   * refused for the same reasons, so one dry run serves all three. It is that of RULED_OUT, because
   * the page must say whether that finding sends the job again, whereas the texts of the other two
   * do not depend on a dry run. The exception is a job with an open operation: it cannot be ruled
   * out, but the other two findings are allowed. They then share the dry run of REJECTED.
   */
  private CommandResult dryRunFor(Action action) {
    if (action != Action.APPLIED && action != Action.REJECTED) {
      return dryRuns.computeIfAbsent(action, this::dryRun);
    }
    CommandResult shared = dryRuns.computeIfAbsent(Action.RULED_OUT, this::dryRun);
    return shared.refused().containsKey(Problem.OUTCOME_PENDING)
        ? dryRuns.computeIfAbsent(Action.REJECTED, this::dryRun)
        : shared;
  }

  /**
   * Makes a dry run of an action before the operator has filled in its form. It assumes the options
   * that allow the retry of a canceled or rejected job, so that the page offers that retry, and
   * uses a placeholder for the start time of a reschedule.
   */
  private CommandResult dryRun(Action action) {
    Map<String, String> fields = new HashMap<>();
    fields.put(ActionInput.RUN_AT, "2000-01-01T00:00");
    fields.put(ActionInput.INCLUDE_CANCELED, ActionInput.CHECKED);
    fields.put(ActionInput.INCLUDE_REJECTED, ActionInput.CHECKED);
    return action.execute(
        context.operator().dryRun(),
        WorkFilter.exactly(List.of(WorkRevision.of(work.scope(), work.workId(), work.revision()))),
        new ActionInput(fields),
        context.previewAudit());
  }

  private String reason(Problem problem) {
    return switch (problem) {
      case EVIDENCE_REQUIRED ->
          work.status().isInProgress()
              ? "It could repeat the effect."
              : "It could repeat the effect, so record the outcome first.";
      case EFFECT_CONFIRMED ->
          work.effect() == Effect.YES
              ? problem.message()
              : "A success has been reported and is disputed, so record the outcome first.";
      default -> problem.message();
    };
  }
}
