package dev.handofffence.cli;

import dev.handofffence.operator.WorkView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code fence work list} command. */
@Command(name = "list", description = "Lists jobs, newest first.")
final class WorkListCommand extends StoreCommand {

  private static final int MAX_WIDTH = 120;

  /**
   * The columns that the default table always has. The first three identify a job. No value is
   * shortened, so that it can be copied.
   */
  private static final List<String> ALWAYS =
      List.of("key", "scope", "contract", "state", "effect", "code");

  private static final List<String> IF_THEY_FIT =
      List.of("note", "changed", "attempt", "due", "description");

  @Mixin private FilterOptions filters;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "50",
      description = "The maximum number of jobs, up to 1000 (default: ${DEFAULT-VALUE}).")
  private int limit;

  @Option(
      names = "--columns",
      paramLabel = "NAME",
      split = ",",
      description = {
        "The table's columns, out of " + JobColumns.NAMES + ".",
        "Default: the first six, and others that fit into " + MAX_WIDTH + " characters.",
        "JSON has all of them, but the amount and currency only if you name one."
      })
  private @Nullable List<String> columns;

  @Override
  public Integer call() {
    List<String> wanted = new ArrayList<>(asJson ? JobColumns.ALL : IF_THEY_FIT);
    // Without the keys of an encrypted store, amounts cannot be read, but the list must work.
    wanted.removeAll(List.of("amount", "currency"));
    wanted.addAll(columns == null ? List.of() : JobColumns.check(this, columns));
    List<WorkView> matches = list(filters, limit, raiseLimitOr(limit, "use fence work export"));
    Rows jobs = JobColumns.read(operator(), matches, wanted);
    if (asJson) {
      jobs.print(out(), true);
    } else {
      jobs.printTable(out(), columns != null ? columns : jobs.fit(ALWAYS, IF_THEY_FIT, MAX_WIDTH));
    }
    return searchExitCode(!jobs.isEmpty(), filters);
  }
}
