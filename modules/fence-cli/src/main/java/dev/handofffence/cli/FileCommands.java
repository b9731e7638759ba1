package dev.handofffence.cli;

import dev.handofffence.Amount;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FileView;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code fence file} commands, which show a bank file and settle one that never arrived. */
@Command(
    name = "file",
    description = "Shows a file of sendBatch, and settles one that never arrived.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {FileCommands.Show.class, FileCommands.RuleOut.class})
final class FileCommands {

  private static final String ID = "The file's ID, which the history of its jobs shows as in_file.";
  private static final String UNKNOWN =
      "No file has this ID. See fence work show for one of its jobs.";

  private FileCommands() {}

  private static String name(FileView.State state) {
    return state.name().toLowerCase(Locale.ROOT);
  }

  private static String sum(FileView file, Set<FileView.State> states) {
    return file.sums(states).stream().map(Amount::toString).collect(Collectors.joining(", "));
  }

  private static Rows summary(FileView file) {
    Rows rows =
        Rows.one()
            .with("id", file.id())
            .with("contract", file.contract())
            .with("scope", file.scope())
            .with("recorded", file.recordedAt())
            .with("members", file.members().size())
            .with("sum", sum(file, EnumSet.allOf(FileView.State.class)));
    for (FileView.State state : FileView.State.values()) {
      long count = file.members().stream().filter(each -> each.state() == state).count();
      if (count > 0) {
        rows.with(name(state), count).with(name(state) + "_sum", sum(file, Set.of(state)));
      }
    }
    String command =
        file.isPossiblyLost()
            ? " To do so, run: fence file rule-out " + file.id() + " --reason TEXT"
            : "";
    return rows.with("nextStep", file.nextStep() + command);
  }

  @Command(
      name = "show",
      description = "Shows a file's sum, the states of its members and the next step.")
  static final class Show extends StoreCommand {
    @Parameters(paramLabel = "ID", description = ID)
    private String id;

    @Option(names = "--members", description = "Lists the members instead.")
    private boolean listsMembers;

    @Override
    public Integer call() {
      FileView file = operator().files().find(id).orElse(null);
      if (file == null) {
        return noMatch(UNKNOWN);
      } else if (listsMembers) {
        Rows rows = new Rows();
        for (FileView.Entry member : file.members()) {
          rows.row()
              .with("key", member.key())
              .with("state", name(member.state()))
              .with("amount", member.amount().map(Amount::toString).orElse(null))
              .with("providerKey", member.providerKey())
              .with("id", member.workId());
        }
        rows.print(out(), asJson);
      } else {
        summary(file).printOne(out(), asJson);
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "rule-out",
      description = {
        "States that a file never arrived, so that its members go into the next one.",
        "If the provider has the file, they can be paid twice."
      })
  static final class RuleOut extends StoreCommand {
    @Parameters(paramLabel = "ID", description = ID)
    private String id;

    @Mixin private IdempotentAuditOptions audit;
    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() {
      FileView file = operator().files().find(id).orElse(null);
      if (file == null) {
        return noMatch(UNKNOWN);
      }
      AuditInfo info = audit.toAuditInfo();
      CommandResult preview = operator().dryRun().files().ruleOut(id, info);
      if (preview.changed() > 0) {
        err()
            .printf(
                "Warning: If the provider has the file %s, which was recorded at %s, its members can be paid twice. %s%n",
                file.id(),
                Times.text(file.recordedAt()),
                sum(file, Set.of(FileView.State.UNANSWERED)));
      }
      if (confirmation.isDryRun) {
        return Output.printResult(this, preview, true);
      } else if (!confirmation.skipsPrompt) {
        Output.printCounts(err(), preview);
        if (preview.changed() == 0) {
          return Output.printResult(this, CommandResult.of(0, preview.refused()), false);
        } else if (!confirmation.confirm(this, Confirmation.question(preview))) {
          return ExitCode.USAGE;
        }
      }
      return Output.printResult(this, operator().files().ruleOut(id, info), false);
    }
  }
}
