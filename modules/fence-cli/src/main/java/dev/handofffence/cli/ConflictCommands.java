package dev.handofffence.cli;

import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code fence conflicts} commands, for outcomes that contradict a job's record. */
@Command(
    name = "conflicts",
    description = "Lists and acknowledges outcomes that contradict a job's record.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {ConflictCommands.ListConflicts.class, ConflictCommands.Acknowledge.class})
final class ConflictCommands {

  private ConflictCommands() {}

  /** Returns the ID that users pass to {@code acknowledge}: the job ID and the conflict number. */
  private static String id(WorkConflict conflict) {
    return conflict.work().workId() + "/" + conflict.number();
  }

  /** Returns the ID of a conflict without a job. */
  private static String id(ForeignOperation operation) {
    return "foreign:" + operation.id();
  }

  @Command(name = "list", description = "Lists unacknowledged conflicts.")
  static final class ListConflicts extends StoreCommand {
    @Override
    public Integer call() {
      List<WorkConflict> conflicts = operator().conflicts();
      Rows rows =
          Rows.of(
              "key",
              "scope",
              "contract",
              "state",
              "effect",
              "kind",
              "source",
              "reference",
              "recorded",
              "id");
      for (WorkConflict conflict : conflicts) {
        WorkView work = conflict.work();
        rows.add(
            work.key(),
            work.scope(),
            work.contract(),
            work.status(),
            work.effect(),
            conflict.kind(),
            conflict.source(),
            conflict.reference(),
            conflict.recordedAt(),
            id(conflict));
      }
      List<ForeignOperation> foreign = operator().settlements().foreignOperations();
      for (ForeignOperation each : foreign) {
        rows.add(
            null,
            each.scope(),
            String.join(",", each.contracts()),
            null,
            null,
            each.rejectionCode().isPresent() ? "FOREIGN_REJECTION" : "FOREIGN_OPERATION",
            each.source(),
            each.reference(),
            each.recordedAt(),
            id(each));
      }
      rows.print(out(), asJson);
      if (conflicts.size() == MAX_ROWS || foreign.size() == MAX_ROWS) {
        err().println("Showing the oldest " + MAX_ROWS + " conflicts. There may be more.");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "acknowledge",
      description = "Closes a conflict. The job's state does not change.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Acknowledge extends PreviewableCommand {
    @Parameters(paramLabel = "ID", description = "The ID from `fence conflicts list`.")
    private String id;

    @Mixin private AuditOptions audit;

    @Override
    int execute() {
      WorkOperator operator = operator();
      Optional<WorkConflict> conflict =
          operator.conflicts().stream().filter(each -> id(each).equals(id)).findAny();
      boolean changed =
          conflict.isPresent() && operator.acknowledge(conflict.get(), audit.toAuditInfo());
      for (ForeignOperation foreign : operator.settlements().foreignOperations()) {
        changed |=
            id(foreign).equals(id)
                && operator.settlements().acknowledge(foreign, audit.toAuditInfo());
      }
      return Output.printResult(this, CommandResult.of(changed ? 1 : 0, Map.of()), isDryRun);
    }
  }
}
