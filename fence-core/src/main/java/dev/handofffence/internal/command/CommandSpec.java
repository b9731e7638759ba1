package dev.handofffence.internal.command;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Fact;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Preconditions;
import dev.handofffence.internal.query.SearchSql.Candidates;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A command that changes the state of jobs, with its arguments (protocol section 7). {@link
 * CommandBatch} executes it.
 *
 * @param kind the name of the command in the audit records
 * @param filter how the caller selected the jobs
 * @param candidates the set of jobs to search by default. A filter by ID, key, state or effect can
 *     narrow the search.
 * @param result the result of the effect, or null if there is none
 * @param arguments what distinguishes commands of this kind
 */
public record CommandSpec(
    String kind,
    Cause cause,
    WorkFilter filter,
    Candidates candidates,
    @Nullable EncodedResult result,
    String arguments) {

  public static CommandSpec cancel(WorkFilter filter) {
    return new CommandSpec(
        "cancel", new Cause.Cancel(), filter, Candidates.NOT_SUCCEEDED, null, "");
  }

  public static CommandSpec retry(WorkFilter filter) {
    return new CommandSpec("retry", new Cause.Retry(), filter, Candidates.NOT_SUCCEEDED, null, "");
  }

  public static CommandSpec reschedule(WorkFilter filter, Instant startTime) {
    Cause cause = new Cause.Reschedule(startTime);
    return new CommandSpec(
        "reschedule", cause, filter, Candidates.UNFINISHED, null, startTime.toString());
  }

  public static CommandSpec release(WorkFilter filter, boolean wasRestored) {
    Cause cause = new Cause.Release(wasRestored);
    return new CommandSpec(
        "release", cause, filter, Candidates.OLD_EPOCH, null, String.valueOf(wasRestored));
  }

  /** Creates the command with which an operator or a reconciler resolves unknown effects. */
  public static CommandSpec resolve(
      Fact.Source source, WorkFilter filter, Evidence<?> evidence, @Nullable EncodedResult result) {
    // A reconciler's rejection without an open operation is about the whole job.
    boolean namesOperation = evidence.isApplied() || source == Fact.Source.OPERATOR;
    String reference = evidence.reference().filter(each -> namesOperation).orElse(null);
    Fact fact = Report.fact(source, reference, evidence, result);
    String resultHex = result == null ? "none" : result.digest();
    return new CommandSpec(
        source == Fact.Source.OPERATOR ? "resolve" : "reconcile",
        new Cause.Resolved(fact),
        filter,
        Candidates.SUSPENDED,
        result,
        fact.kind() + " " + fact.code() + " " + resultHex + " " + reference);
  }

  /** Whether the command's evidence can be true of only one job. */
  boolean appliesToOneJob() {
    return result != null
        || (cause instanceof Cause.Resolved resolved && resolved.fact().reference() != null);
  }

  /** Returns the identity under which this command is stored. */
  public Command toCommand(StoreIdentity store, AuditInfo audit) {
    return new Command(store, kind, audit, arguments);
  }

  /** Returns why the command cannot change a job, or null if it can. */
  @Nullable Problem refusal(Job job, OptionalLong revision) {
    Problem refusal = Preconditions.refusal(job, cause, filter, revision);
    boolean isResultValid = result == null || result.isCompatible(job.policy().resultFormat());
    return refusal != null || isResultValid ? refusal : Problem.RESULT_INVALID;
  }
}
