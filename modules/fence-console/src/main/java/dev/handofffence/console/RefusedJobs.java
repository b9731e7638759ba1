package dev.handofffence.console;

import dev.handofffence.Problem;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Explains which jobs an action leaves unchanged and why, in the terms of the console's forms. */
record RefusedJobs(PageContext context) {

  static final int MAX_NAMED = 10;

  /** Renders the number of jobs for each reason, and links to some of them. */
  Html render(Map<Problem, Long> refused, List<UUID> jobs) {
    if (refused.isEmpty()) {
      return Html.EMPTY;
    }
    List<Html> links =
        jobs.stream()
            .limit(MAX_NAMED)
            .flatMap(id -> context.operator().find(id).stream())
            .map(job -> Html.of("<li>{}</li>", context.link(job)))
            .toList();
    long total = refused.values().stream().mapToLong(Long::longValue).sum();
    return Html.of(
        "{}{}",
        Layout.table(
            "Refused jobs",
            List.of("Refused jobs", "Reason", "Code"),
            refused.entrySet().stream()
                .map(each ->
                    List.<Object>of(
                        Labels.count(each.getValue(), "job", "jobs"),
                        explain(each.getKey()),
                        each.getKey().code()))
                .toList()),
        links.isEmpty()
            ? Html.EMPTY
            : Html.of(
                "<p>Unchanged{}:</p><ul class=\"labels\">{}</ul>",
                links.size() < total ? ", among others" : "",
                links));
  }

  /**
   * Says why a command has refused a job, and what to do. The library's own text is replaced where
   * it addresses an executor, or is true of only one cause.
   */
  static String explain(Problem problem) {
    return switch (problem) {
      case DEADLINE_PASSED ->
          "The job would start after its deadline. If that is still ahead, choose an earlier time. Otherwise, the application must replace the job.";
      case IDEMPOTENCY_WINDOW_PASSED ->
          "By the next attempt, the provider may have forgotten the job's provider key. Choose an earlier time, or check with the provider and record the outcome.";
      case WORK_TERMINAL -> "The job has already finished.";
      case SCOPE_DISABLED -> "The job's scope is permanently disabled.";
      case REVISION_CONFLICT -> "The job has changed since you saw it. Review its current state.";
      case COMMAND_IN_PROGRESS -> "The job is locked or being looked up. Try again in a moment.";
      case EFFECT_CONFIRMED ->
          "A success has been reported for the job. If that is disputed, record the outcome on the job's page.";
      case NOT_REQUESTED ->
          problem.message()
              + " To retry a canceled or rejected job, select the checkbox for it. To change a"
              + " scheduled job, select its row or search for scheduled jobs.";
      case CANCELLATION_REQUESTED ->
          problem.message()
              + " Record the outcome, or select the checkbox that retries a canceled job.";
      case WORK_BLOCKED ->
          problem.message() + " Open the job to see which earlier job it waits for.";
      case RELEASE_REQUIRED ->
          problem.message()
              + " Run fence settlement apply --release with the provider's record, or fence failover release --no-record if there is none."
              + " Without a record, resolve each finished job on its own page.";
      default -> problem.message() + " " + problem.fix();
    };
  }
}
