package dev.handofffence.operator;

import java.util.List;
import java.util.UUID;

/**
 * How a settlement report compares with the store. The lists are complete, and include
 * discrepancies that were already recorded or that an operator has acknowledged.
 *
 * <p>Immutable, and compared by value. {@code toString()} gives the sizes of the lists instead of
 * their content.
 */
public interface SettlementResult {
  /** {@return the number of lines in the report} */
  long lines();

  /** {@return the number of jobs whose effect was unknown, and is now known} */
  long resolved();

  /**
   * {@return the listed jobs with more than one operation, such as a customer who was charged
   * twice}
   */
  List<Job> duplicates();

  /** {@return the lines that match no job, whatever their status, each once} */
  List<SettlementLine> withoutJob();

  /** {@return the jobs that succeeded in the period, and that no report has listed} */
  List<Job> missing();

  /**
   * {@return the other listed jobs whose reports contradict each other, such as a failed job that
   * was charged, a success that was also rejected, or an outcome that an operator has overruled}
   */
  List<Job> contradicted();

  /** {@return whether the report and the store agree, so that all lists are empty} */
  default boolean agrees() {
    return duplicates().isEmpty()
        && withoutJob().isEmpty()
        && missing().isEmpty()
        && contradicted().isEmpty();
  }

  /**
   * A job about which the report and the store disagree.
   *
   * <p>Immutable, and compared by value. {@code toString()} omits the values that may identify a
   * customer.
   */
  interface Job {
    /** {@return the scope} */
    String scope();

    /** {@return the contract name} */
    String contract();

    /** {@return the application's key for the job} */
    String key();

    /** {@return the job ID} */
    UUID workId();

    /** {@return the operation that is stored for the job and those in the report, sorted} */
    List<String> references();
  }
}
