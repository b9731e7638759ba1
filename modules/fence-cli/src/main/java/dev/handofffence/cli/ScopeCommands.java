package dev.handofffence.cli;

import dev.handofffence.FenceException;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.operator.WorkOperator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code fence scopes} commands, which list and disable scopes. */
@Command(
    name = "scopes",
    description = "Lists, disables and moves scopes.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ScopeCommands.ListScopes.class,
      ScopeCommands.Disable.class,
      ScopeCommands.MarkMoved.class,
      ScopeCommands.UnmarkMoved.class
    })
final class ScopeCommands {

  private ScopeCommands() {}

  @Command(name = "list", description = "Lists all scopes by name.")
  static final class ListScopes extends StoreCommand {

    @Override
    public Integer call() {
      Rows rows = Rows.of("scope", "state", "changed", "actor", "reason");
      for (ScopeView scope : operator().scopes()) {
        rows.add(
            scope.scope(),
            scope.state(),
            scope.changedAt(),
            scope.changedBy(),
            scope.changeReason());
      }
      rows.print(out(), asJson);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "disable",
      description = {
        "Permanently disables a scope and rejects new jobs.",
        "Its jobs are canceled, or suspended if their effect is unknown."
      })
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Disable extends StoreCommand {

    @Parameters(paramLabel = "NAME", description = "The scope to disable.")
    private String scope;

    @Mixin private IdempotentAuditOptions audit;

    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() {
      long affected = operator().dryRun().disableScope(scope, audit.toAuditInfo());
      if (confirmation.isDryRun) {
        Rows.of("changed", "dryRun").add(affected, true).printOne(out(), asJson);
        return ExitCode.OK;
      } else if (!confirmation.confirm(
          this,
          "Permanently disable %s and stop %s?".formatted(scope, Confirmation.jobs(affected)))) {
        return ExitCode.USAGE;
      }
      long changed = operator().disableScope(scope, audit.toAuditInfo());
      if (asJson) {
        Rows.of("changed").add(changed).printOne(out(), true);
      } else {
        out().printf("%s is disabled; %,d canceled or suspended%n", scope, changed);
      }
      return ExitCode.OK;
    }
  }

  /** Changes the marks of scopes one by one, after a dry run has succeeded for all of them. */
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  abstract static class Move extends StoreCommand {

    @Parameters(paramLabel = "NAME", arity = "1..*", description = "The scopes.")
    private List<String> scopes;

    @Mixin private IdempotentAuditOptions audit;
    @Mixin private Confirmation confirmation;

    abstract long change(WorkOperator operator, String scope, AuditInfo audit);

    /** Returns the question to confirm, given the description of the unfinished jobs. */
    abstract String question(String jobs);

    @Override
    public Integer call() {
      WorkOperator operator = operator();
      Map<String, Long> jobs = changeAll(operator.dryRun());
      if (!confirmation.isDryRun) {
        long total = jobs.values().stream().mapToLong(Long::longValue).sum();
        if (!confirmation.confirm(this, question(Confirmation.jobs(total)))) {
          return ExitCode.USAGE;
        }
        jobs = changeAll(operator);
      }
      Rows rows = Rows.of("scope", "jobs", "dryRun");
      jobs.forEach((scope, count) -> rows.add(scope, count, confirmation.isDryRun));
      rows.print(out(), asJson);
      return ExitCode.OK;
    }

    private Map<String, Long> changeAll(WorkOperator operator) {
      Map<String, Long> jobs = new LinkedHashMap<>();
      for (String scope : scopes) {
        try {
          jobs.computeIfAbsent(scope, name -> change(operator, name, audit.toAuditInfo()));
        } catch (FenceException e) {
          err().printf("Stopped at scope %s.%n", Rows.escape(scope));
          throw e;
        }
      }
      return jobs;
    }
  }

  @Command(
      name = "mark-moved",
      description = {
        "Marks scopes as owned by another copy of the store.",
        "Their jobs, callbacks and schedules stop, and are kept until they are erased."
      })
  static final class MarkMoved extends Move {

    @Override
    long change(WorkOperator operator, String scope, AuditInfo audit) {
      return operator.markScopeMoved(scope, audit);
    }

    @Override
    String question(String jobs) {
      return "Stop " + jobs + " and refuse all requests for these scopes in this database?";
    }
  }

  @Command(
      name = "unmark-moved",
      description = {
        "Lets scopes that are marked as moved continue in this database.",
        "They must be marked in every other copy of the store."
      })
  static final class UnmarkMoved extends Move {

    @Override
    long change(WorkOperator operator, String scope, AuditInfo audit) {
      return operator.unmarkScopeMoved(scope, audit);
    }

    @Override
    String question(String jobs) {
      return "Continue "
          + jobs
          + " in this database? Another copy without the mark would send them too.";
    }
  }
}
