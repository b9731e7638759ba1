package dev.handofffence.console;

import dev.handofffence.operator.WorkRevision;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;

/**
 * Carries the previewed jobs in a form field, so that any console instance can accept the
 * confirmation. The format is {@code id*revision*scope}, separated by spaces. A repeated scope is
 * left empty.
 */
final class PreviewedJobs {

  /** Keeps the form below common limits for request bodies. */
  static final int MAX_LENGTH = 500_000;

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

  /** Decodes a field whose signature has been verified. */
  static List<WorkRevision> decode(String field) {
    List<WorkRevision> jobs = new ArrayList<>();
    String scope = "";
    for (String job : field.split(" ", -1)) {
      String[] parts = job.split("[*]", 3);
      scope = parts[2].isEmpty() ? scope : parts[2];
      jobs.add(new WorkRevision(scope, UUID.fromString(parts[0]), Long.parseLong(parts[1])));
    }
    return jobs;
  }
}
