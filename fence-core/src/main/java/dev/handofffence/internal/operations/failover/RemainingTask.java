package dev.handofffence.internal.operations.failover;

import dev.handofffence.operator.RecoveryTask;
import java.util.Locale;
import java.util.Optional;

/** The implementation of {@link RecoveryTask}. */
record RemainingTask(Kind kind, Optional<String> contract, long count) implements RecoveryTask {

  @Override
  public String description() {
    String of = contract.map(" of "::concat).orElse("");
    return String.format(Locale.ROOT, "%s: %,d. %s", subject(of), count, remedy());
  }

  private String subject(String ofContract) {
    return switch (kind) {
      case UNRELEASED_JOBS -> "Jobs" + ofContract + " that wait for a release";
      case FINISHED_JOBS -> "Finished jobs" + ofContract + " with an unknown effect";
      case PAUSES -> "Pauses";
      case BACKLOG -> "Jobs" + ofContract + " that are due, running or being looked up";
      case CALLBACKS -> "Completion callbacks that have not run";
      case DECISIONS -> "Jobs" + ofContract + " that each need a decision";
      case PENDING_JOBS -> "Pending jobs" + ofContract;
      case CONFLICTS -> "Open conflicts";
    };
  }

  private String remedy() {
    String selection = contract.map(" --contract "::concat).orElse("");
    return switch (kind) {
      case UNRELEASED_JOBS ->
          "Apply the provider's record with fence settlement apply --release. An account's file also releases its jobs that were enqueued later."
              + " If the provider keeps no record, run fence failover release"
              + selection
              + " --no-record.";
      case FINISHED_JOBS ->
          "A lost retry may have paid them. Apply the provider's record with --release. If it keeps none, resolve those that fence work list"
              + selection
              + " --effect unknown shows.";
      case PAUSES ->
          "They also stop lookups. Once the records are applied, end those of the recovery with fence flow resume."
              + " If another one holds jobs whose callbacks may enqueue lost jobs, acknowledge the failover only after it has ended.";
      case BACKLOG ->
          "If the failover is not yet acknowledged, first wait for those that are neither new nor paused, because their callbacks may enqueue lost jobs.";
      case CALLBACKS ->
          "If the failover is not yet acknowledged, first wait for all but the new ones, because they may enqueue lost jobs.";
      case DECISIONS ->
          "Run fence work list --needs-attention"
              + selection
              + ", and resolve each with the provider's present answer. Before you retry an unpaid one, ask whether it is still owed.";
      case PENDING_JOBS ->
          "When they have settled, apply a newer record with --release, even if webhooks report their outcomes."
              + " Then run fence work list --needs-attention"
              + selection
              + ".";
      case CONFLICTS ->
          "Review them with fence conflicts list. A failed job that a lost retry has paid needs no refund.";
    };
  }
}
