package dev.handofffence.cli;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base class of commands that change every job matching a filter. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
abstract class FilteredCommand extends StoreCommand {

  private static final long PROGRESS_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  @Mixin private FilterOptions filters;
  @Mixin private AuditOptions audit;

  @Option(names = "--all", description = "Selects all jobs. Required if no key or filter is given.")
  private boolean selectsAll;

  @Option(names = "--dry-run", description = "Reports the result without changing anything.")
  private boolean isDryRun;

  private long reportedAt = System.nanoTime();

  abstract CommandResult execute(WorkOperator operator, WorkFilter filter, AuditInfo audit);

  @Override
  public final Integer call() {
    if (!filters.isGiven() && !selectsAll) {
      err().println("No jobs selected. Pass a key, a filter such as --state, or --all.");
      return Exit.USAGE;
    }
    WorkOperator operator = operator().onProgress(this::report);
    WorkFilter filter = filters.filter(operator);
    if (filters.matchesSeveralJobs(operator, filter)) {
      err().println("The key matches several jobs. Add --scope or --contract, or pass the job ID.");
      return Exit.USAGE;
    }
    CommandResult result =
        execute(isDryRun ? operator.dryRun() : operator, filter, audit.toAuditInfo());
    return Output.printResult(this, result, isDryRun);
  }

  private void report(CommandResult soFar) {
    if (System.nanoTime() - reportedAt > PROGRESS_INTERVAL_NANOS) {
      reportedAt = System.nanoTime();
      err().printf("%,d jobs processed%n", soFar.changed());
    }
  }
}
