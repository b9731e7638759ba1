package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.WorkRevision;
import java.util.ArrayList;
import java.util.List;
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

  private PreviewedJobs() {}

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
