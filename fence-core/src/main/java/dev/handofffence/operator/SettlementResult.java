package dev.handofffence.operator;

import java.util.List;
import java.util.UUID;

/**
 * How a settlement report compares with the store. The lists are complete, and include findings
 * that an earlier run has recorded or an operator has acknowledged.
 *
 * @param lines the number of lines in the report
 * @param resolved the number of jobs whose effect was unknown, and is now known
 * @param duplicates the listed jobs with more than one operation, such as a customer who was
 *     charged twice
 * @param withoutJob the applied operations that match no job, each once
 * @param missing the jobs that succeeded in the period, and that no report has listed
 * @param contradicted the other listed jobs whose facts contradict each other, such as a failed job
 *     that was charged, or a success that was reversed
 */
public record SettlementResult(
    long lines,
    long resolved,
    List<Job> duplicates,
    List<SettlementLine> withoutJob,
    List<Job> missing,
    List<Job> contradicted) {

  /**
   * Creates a result with immutable copies of the lists.
   *
   * @param lines the number of lines
   * @param resolved the number of resolved jobs
   * @param duplicates the jobs with several operations
   * @param withoutJob the operations without a job
   * @param missing the successes without a line
   * @param contradicted the jobs with another conflict
   */
  public SettlementResult {
    duplicates = List.copyOf(duplicates);
    withoutJob = List.copyOf(withoutJob);
    missing = List.copyOf(missing);
    contradicted = List.copyOf(contradicted);
  }

  /** {@return whether the report and the store agree, so that all lists are empty} */
  public boolean agrees() {
    return duplicates.isEmpty()
        && withoutJob.isEmpty()
        && missing.isEmpty()
        && contradicted.isEmpty();
  }

  /** Gives the sizes of the lists instead of their content. */
  @Override
  public String toString() {
    return "SettlementResult[lines=%d, resolved=%d, duplicates=%d, withoutJob=%d, missing=%d, contradicted=%d]"
        .formatted(
            lines,
            resolved,
            duplicates.size(),
            withoutJob.size(),
            missing.size(),
            contradicted.size());
  }

  /**
   * A job about which the report and the store disagree.
   *
   * @param scope the scope
   * @param contract the contract name
   * @param key the application's key for the job
   * @param workId the job ID
   * @param references the operation that is stored for the job and those in the report, sorted
   */
  public record Job(
      String scope, String contract, String key, UUID workId, List<String> references) {

    /** Omits the values that may identify a customer. */
    @Override
    public String toString() {
      return "Job[" + workId + "]";
    }
  }
}
