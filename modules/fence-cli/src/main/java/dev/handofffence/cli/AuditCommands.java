package dev.handofffence.cli;

import dev.handofffence.operator.AuditEntry;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code fence audit} commands. */
@Command(
    name = "audit",
    description = "Exports the history of the store.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = AuditCommands.Export.class)
final class AuditCommands {

  private AuditCommands() {}

  @Command(
      name = "export",
      description = {
        "Prints the history of a period as JSON lines, with or without --json.",
        "It contains no payloads, results, descriptions or labels."
      })
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Export extends StoreCommand {

    @Mixin private PeriodOptions period;

    @Option(names = "--scope", paramLabel = "NAME", description = "Exports only this scope.")
    private @Nullable String scope;

    private long count;

    @Override
    public Integer call() {
      if (scope == null) {
        operator().exportHistory(period.from, period.to, this::print);
      } else {
        operator().exportHistory(scope, period.from, period.to, this::print);
      }
      err().printf(Locale.ROOT, "Entries exported: %,d%n", count);
      return ExitCode.OK;
    }

    private void print(AuditEntry entry) {
      Optional<AuditEntry.Job> job = entry.job();
      Rows.of(
              "time",
              "event",
              "scope",
              "contract",
              "key",
              "id",
              "providerKey",
              "code",
              "reference",
              "actor",
              "reason",
              "login",
              "arguments")
          .add(
              entry.recordedAt(),
              entry.event(),
              entry.scope(),
              job.map(AuditEntry.Job::contract),
              job.map(AuditEntry.Job::key),
              job.map(AuditEntry.Job::workId),
              job.map(AuditEntry.Job::providerKey),
              entry.code(),
              entry.reference(),
              entry.actor(),
              entry.reason(),
              entry.login(),
              entry.arguments())
          .printJsonLines(out());
      count++;
      // A PrintWriter hides a full disk and a closed pipe.
      if (out().checkError()) {
        throw new IllegalStateException(
            "Cannot write to standard output. The export is incomplete.");
      }
    }
  }
}
