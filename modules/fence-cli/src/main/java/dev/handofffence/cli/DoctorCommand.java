package dev.handofffence.cli;

import dev.handofffence.store.WorkStore;
import dev.handofffence.store.WorkStore.Finding;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Finds what is wrong. */
@Command(
    name = "doctor",
    description = {
      "Finds what is wrong with a store and around it, each with its fix.",
      "Sees most with the login that owns the schema, or a superuser's."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class DoctorCommand extends StoreCommand {

  @Option(
      names = "--max-transaction-age",
      paramLabel = "TIME",
      defaultValue = "1m",
      converter = Times.LengthConverter.class,
      description = "Names transactions that are open for longer; ${DEFAULT-VALUE}.")
  private Duration longestTransaction;

  @Override
  public Integer call() {
    List<Finding> findings = WorkStore.of(login.dataSource()).diagnose(longestTransaction);
    if (asJson) {
      Rows rows = Rows.of("message", "fix");
      findings.forEach(finding -> rows.add(finding.message(), finding.fix()));
      rows.print(out(), true);
    } else if (findings.isEmpty()) {
      out().println("Nothing is wrong.");
    } else {
      findings.forEach(
          finding -> {
            out().println("- " + finding.message());
            out().println("  " + finding.fix());
          });
    }
    return findings.isEmpty() ? Exit.DONE : Exit.FOUND_SOMETHING;
  }
}
