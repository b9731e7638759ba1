package dev.handofffence.cli;

import dev.handofffence.Evidence;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Commands about Work. */
@Command(
    name = "work",
    description = "Lists Work and decides about it.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      WorkCommands.ListWorks.class,
      WorkCommands.Show.class,
      WorkCommands.Retry.class,
      WorkCommands.Resolve.class,
      WorkCommands.Cancel.class
    })
final class WorkCommands {

  private WorkCommands() {}

  /** One line for each Work. */
  @Command(name = "list", description = "Lists Work, the last accepted first.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class ListWorks extends StoreCommand {

    @Mixin private FilterOptions which;

    @Option(
        names = "--limit",
        paramLabel = "N",
        defaultValue = "50",
        description = "The most that are listed; ${DEFAULT-VALUE}.")
    private int limit;

    @Override
    public Integer call() {
      WorkOperator operator = operator();
      Rows works = Output.works(operator.list(which.filter(operator), limit));
      works.print(out(), asJson);
      return found(!works.isEmpty(), which);
    }
  }

  /** Everything about a Work. */
  @Command(
      name = "show",
      aliases = "find",
      description = "Says what happened to a Work: when, which attempt, who decided and why.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Show extends StoreCommand {

    private static final int MOST = 10;

    @Mixin private FilterOptions which;

    @Override
    public Integer call() {
      WorkOperator operator = operator();
      List<WorkView> works = operator.list(which.filter(operator), MOST);
      for (WorkView work : works) {
        show(operator.details(work));
      }
      return found(!works.isEmpty(), which);
    }

    private void show(WorkDetails details) {
      WorkView work = details.work();
      Rows facts =
          Rows.of(
              "key",
              "id",
              "scope",
              "contract",
              "safety",
              "state",
              "code",
              "attempt",
              "accepted",
              "due",
              "deadline",
              "cancelRequested",
              "revision",
              "next",
              "history");
      Rows history = Output.history(details);
      facts.add(
          work.key(),
          work.workId(),
          work.scope(),
          work.contractName() + "/" + work.contractVersion(),
          work.providerSafety(),
          work.state(),
          Output.reason(work).isEmpty() ? null : Output.reason(work),
          work.attempt(),
          work.enqueuedAt(),
          work.dueAt(),
          work.deadline(),
          work.cancelRequestedAt(),
          work.revision(),
          Output.next(work),
          asJson ? history : null);
      facts.printOne(out(), asJson);
      if (!asJson) {
        out().println();
        history.print(out(), false);
        out().println();
      }
    }
  }

  /** Runs Work again. */
  @Command(
      name = "retry",
      aliases = {"release", "run-now"},
      description = {
        "Runs Work at once that waits, is suspended, has failed or was cancelled.",
        "The provider gets the same key again."
      })
  static final class Retry extends DecisionCommand {

    @Override
    CommandResult decide(WorkOperator operator, WorkFilter filter, AuditInfo decision) {
      return operator.retry(filter, decision);
    }
  }

  /** Cancels Work. */
  @Command(
      name = "cancel",
      description = "Cancels Work; where an effect may have happened, as soon as that is known.")
  static final class Cancel extends DecisionCommand {

    @Override
    CommandResult decide(WorkOperator operator, WorkFilter filter, AuditInfo decision) {
      return operator.cancel(filter, decision);
    }
  }

  /** Settles effects that are in doubt. */
  @Command(
      name = "resolve",
      description =
          "Says what became of an effect whose outcome is unknown, as the provider shows it.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Resolve extends DecisionCommand {

    @ArgGroup(multiplicity = "1")
    private Outcome outcome;

    @Option(
        names = "--result",
        paramLabel = "TEXT",
        description = "What the provider answered: a text or JSON, as the contract stores results.")
    private @Nullable String result;

    /** One of two. */
    static final class Outcome {
      @Option(names = "--applied", description = "It happened: the Work has succeeded.")
      private boolean isApplied;

      @SuppressWarnings("UnusedVariable") // it is the one of two that says no
      @Option(
          names = "--not-applied",
          description = "It did not happen and cannot happen any more: the Work runs again.")
      private boolean isNotApplied;
    }

    @Override
    CommandResult decide(WorkOperator operator, WorkFilter filter, AuditInfo decision) {
      return operator.resolve(
          filter, outcome.isApplied ? Evidence.applied(result) : Evidence.notApplied(), decision);
    }
  }
}
