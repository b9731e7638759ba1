package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.tools.RecordedCommand;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Encodes a list of jobs in a form field. A user first previews a bulk action and then confirms it.
 * The confirmation form carries the previewed jobs, so any console instance can process it. Each
 * job is written as {@code id*revision*scope}, and jobs are separated by spaces. The scope is
 * omitted if it equals that of the previous job.
 */
final class PreviewedJobs {

  /**
   * The maximum number of characters in the field. It keeps the form below common size limits for
   * request bodies.
   */
  static final int MAX_LENGTH = 500_000;

  private static final Pattern JOB =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}[*]\\d{1,18}[*].*");

  private static final String FIELD = "jobs";

  private PreviewedJobs() {}

  /** Limits a plan to the jobs of its dry run. */
  static Plan pin(Plan plan, CommandResult dryRun) {
    List<WorkRevision> jobs = dryRun.preview().jobs();
    String field = encode(jobs);
    if (field.length() > MAX_LENGTH) {
      throw Refusal.ofState(
          "Too many jobs to confirm here: %s, of about 12,000 at most. Narrow the search or use the command line."
              .formatted(Labels.count(jobs.size())));
    }
    return plan.pin(FIELD, field)
        .inScopes(jobs.stream().map(WorkRevision::scope))
        .withTotal(jobs.size());
  }

  /** Selects the jobs that the submitted confirmation has {@linkplain #pin pinned}. */
  static WorkFilter filter(PageContext context) {
    return WorkFilter.exactly(decode(context.field(FIELD)));
  }

  /**
   * Returns the result of a command on the pinned jobs.
   *
   * @param done says what has happened to the changed jobs
   */
  static Result result(
      PageContext context, List<RecordedCommand> changes, Map<Problem, Long> refused, String done) {
    Set<UUID> unchanged = new LinkedHashSet<>();
    decode(context.field(FIELD)).forEach(job -> unchanged.add(job.workId()));
    changes.forEach(change -> change.workId().ifPresent(unchanged::remove));
    return new Result(
        unchanged.isEmpty(),
        unchanged.isEmpty()
            ? done
            : done
                + " "
                + Labels.count(unchanged.size(), "job was", "jobs were")
                + " left unchanged.",
        refused,
        unchanged.stream().limit(RefusedJobs.MAX_NAMED).toList());
  }

  static String encode(List<WorkRevision> jobs) {
    StringJoiner field = new StringJoiner(" ");
    String scope = "";
    for (WorkRevision job : jobs) {
      field.add(
          job.workId()
              + "*"
              + job.revision()
              + "*"
              + (job.scope().equals(scope) ? "" : job.scope()));
      scope = job.scope();
    }
    return field.toString();
  }

  /**
   * Decodes the value of the form field. Throws {@link FenceException} if the value is malformed.
   */
  static List<WorkRevision> decode(String field) {
    List<WorkRevision> jobs = new ArrayList<>();
    String scope = "";
    for (String job : field.split(" ", -1)) {
      if (!JOB.matcher(job).matches()) {
        throw new FenceException(Problem.INVALID_REQUEST, "the selection is malformed");
      }
      String[] parts = job.split("[*]", 3);
      scope = parts[2].isEmpty() ? scope : parts[2];
      jobs.add(WorkRevision.of(scope, UUID.fromString(parts[0]), Long.parseLong(parts[1])));
    }
    return jobs;
  }
}
