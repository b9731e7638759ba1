package dev.handofffence.cli;

import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkHistoryEntry;
import dev.handofffence.operator.WorkView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Answers that several commands give. */
final class Output {

  private Output() {}

  static int decided(StoreCommand command, CommandResult decided, boolean isDryRun) {
    Rows refused = Rows.of("count", "code", "problem", "fix");
    decided
        .refused()
        .forEach(
            (problem, count) ->
                refused.add(count, problem.code(), problem.message(), problem.fix()));
    if (command.asJson) {
      Rows.of("changed", "dryRun", "refused")
          .add(decided.changed(), isDryRun, refused)
          .printOne(command.out(), true);
    } else {
      command.out().printf("%,d %s%n", decided.changed(), isDryRun ? "would change" : "changed");
      decided
          .refused()
          .forEach(
              (problem, count) ->
                  command
                      .out()
                      .printf(
                          "%,d left as %s: %s %s %s%n",
                          count,
                          count == 1 ? "it is" : "they are",
                          problem.code(),
                          problem.message(),
                          problem.fix()));
    }
    if (!refused.isEmpty()) {
      return Exit.FOUND_SOMETHING;
    }
    return decided.changed() == 0 ? Exit.NOTHING_MATCHES : Exit.DONE;
  }

  static Rows works(List<WorkView> works) {
    Rows rows =
        Rows.of("key", "scope", "contract", "state", "code", "attempt", "changed", "due", "id");
    for (WorkView work : works) {
      rows.add(
          work.key(),
          work.scope(),
          work.contractName(),
          work.state(),
          reason(work),
          work.attempt(),
          work.changedAt(),
          work.dueAt(),
          work.workId());
    }
    return rows;
  }

  /** Returns why it waits or has ended. */
  static String reason(WorkView work) {
    return work.suspendReason()
        .map(reason -> reason.name().toLowerCase(java.util.Locale.ROOT))
        .or(work::code)
        .orElse("");
  }

  /**
   * Returns what a person may do now; null when it goes on by itself or has ended well. Names the
   * id, since other scopes may have a Work with the same key.
   */
  static @Nullable String next(WorkView work) {
    String retry = command("retry", work, "");
    return switch (work.state()) {
      case READY, LEASED, SUCCEEDED, CANCELED -> null;
      case FAILED -> "when the cause is gone: " + retry;
      case SUSPENDED -> work.suspendReason().map(reason -> next(reason, work)).orElse(retry);
    };
  }

  private static String next(SuspendReason reason, WorkView work) {
    return switch (reason) {
      case AMBIGUOUS_OUTCOME, RECONCILIATION_REQUIRED, MANUAL_RESOLUTION ->
          "look at the provider whether it happened, then say --applied or --not-applied: "
              + command("resolve", work, " --applied");
      case CONTRACT_UNAVAILABLE ->
          "deploy a version that can read the payload, then " + command("retry", work, "");
      case SCOPE_DISABLED -> "its scope is disabled: " + command("cancel", work, "");
      case EPOCH_CHANGED -> "fence epoch release --restored --reason \"...\"";
    };
  }

  private static String command(String verb, WorkView work, String options) {
    return "fence work %s %s%s --reason \"...\"".formatted(verb, work.workId(), options);
  }

  static Rows history(WorkDetails work) {
    Rows rows = Rows.of("time", "event", "attempt", "code", "actor", "reason");
    for (WorkHistoryEntry entry : work.history()) {
      rows.add(
          entry.recordedAt(),
          entry.event(),
          entry.leaseGeneration() == 0
              ? null
              : Math.min(entry.leaseGeneration(), work.work().attempt()),
          entry.code(),
          entry.actor(),
          entry.reason());
    }
    return rows;
  }
}
