package dev.handofffence.cli;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A decision about one Work or about all that match. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
abstract class DecisionCommand extends StoreCommand {

  private static final long REPORT_EVERY = Duration.ofSeconds(1).toNanos();

  @Mixin private FilterOptions which;
  @Mixin private AuditOptions why;

  @Option(names = "--all", description = "About everything; needed where nothing else selects.")
  private boolean isAboutAll;

  @Option(names = "--dry-run", description = "Only says what would be done.")
  private boolean isDryRun;

  private long reportedAt = System.nanoTime();

  abstract CommandResult decide(WorkOperator operator, WorkFilter filter, AuditInfo decision);

  @Override
  public final Integer call() {
    if (!which.isGiven() && !isAboutAll) {
      err().println("Which Work? Give its key, a condition such as --state, or --all.");
      return Exit.WRONG_USE;
    }
    WorkOperator operator = operator().onProgress(this::report);
    WorkFilter filter = which.filter(operator);
    if (which.isKeyOfSeveral(operator, filter)) {
      err().println("Several scopes have Work with this key. Say --scope, or give its id.");
      return Exit.WRONG_USE;
    }
    CommandResult decided = decide(isDryRun ? operator.dryRun() : operator, filter, why.decision());
    return Output.decided(this, decided, isDryRun);
  }

  private void report(CommandResult soFar) {
    if (System.nanoTime() - reportedAt > REPORT_EVERY) {
      reportedAt = System.nanoTime();
      err().printf("%,d so far%n", soFar.changed());
    }
  }
}
