package dev.handofffence.operator;

import dev.handofffence.Amount;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * How a settlement report compares with the store. The lists are complete, and include
 * discrepancies that were already recorded or that an operator has acknowledged.
 *
 * <p>Immutable, and compared by value. {@code toString()} gives the sizes of the lists instead of
 * their content.
 */
public interface SettlementResult {
  /** {@return the number of lines in the report, without ignored ones} */
  long lines();

  /** {@return the number of jobs whose effect was unknown, and is now known} */
  long resolved();

  /**
   * {@return the listed jobs with more than one operation, or with several applied lines for one}
   */
  List<Job> duplicates();

  /** {@return the lines that match no job, whatever their status, without copies} */
  List<SettlementLine> withoutJob();

  /**
   * {@return the payments of the period that this report lacks} These are the jobs that succeeded
   * in the period, and that no statement has listed. If a job was also sent in the period, it is
   * missing even if another statement has listed it, but it then has no conflict.
   */
  List<Job> missing();

  /**
   * {@return the other listed jobs whose reports contradict each other, such as a failed job that
   * was charged, a success that was also rejected, an outcome that an operator has overruled, or
   * money that came back but may not undo the payment}
   */
  List<Job> contradicted();

  /**
   * {@return the jobs with an unknown effect and no line, whose key stands in the report anyway} It
   * is cut, split, or in the {@linkplain SettlementLine#otherText text} of an ignored row or of
   * another column, so the job may have paid. No conflict is stored.
   */
  List<Job> keyNotRead();

  /** {@return the lines that have another amount or currency than their job} */
  List<AmountDifference> amountDifferences();

  /** {@return the number of lines whose amount was compared with that of their job} */
  long compared();

  /**
   * {@return the number of lines that have a job, but could not be compared because either has no
   * amount} A purged job has none. Rejected lines are not counted.
   */
  long uncompared();

  /** {@return the totals of each currency, sorted by its code} */
  List<Total> totals();

  /** {@return whether the report and the store agree, so that there is no discrepancy} */
  default boolean agrees() {
    return duplicates().isEmpty()
        && withoutJob().isEmpty()
        && missing().isEmpty()
        && contradicted().isEmpty()
        && keyNotRead().isEmpty()
        && amountDifferences().isEmpty();
  }

  /**
   * A line that has another amount than its job.
   *
   * <p>Immutable, and compared by value. {@code toString()} omits the reference and the amounts.
   */
  interface AmountDifference {
    /** {@return the job} */
    Job job();

    /** {@return the line's reference} */
    String reference();

    /** {@return the job's amount} */
    Amount expected();

    /** {@return the line's amount} */
    Amount reported();
  }

  /**
   * The sums of the lines in one currency, without their signs. A copy of a line counts once, and a
   * rejected line not at all.
   *
   * <p>Immutable, and compared by value.
   */
  interface Total {
    /** {@return the sum of the applied lines} */
    Amount applied();

    /** {@return the sum of the pending lines} */
    Amount pending();

    /** {@return the sum of the reversed lines, and of the opposite lines that have a job} */
    Amount reversed();

    /** {@return the part of the applied and the pending sum that matches no job} */
    Amount withoutJob();

    /** {@return the sum of the opposite lines without a job, such as a customer's credit} */
    Amount oppositeWithoutJob();

    /**
     * {@return the part of the applied and the pending sum that counts as fees} A fee is a smaller
     * line of a job, beside one with exactly the job's amount.
     */
    Amount fees();

    /** {@return the sum of the {@linkplain Job#amount amounts} of the missing jobs} */
    Amount missing();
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

    /**
     * {@return the job's amount} It is empty if the job has none, or if the operator lacks the
     * store's keys. It may also be empty if the job's lines have no amounts.
     */
    Optional<Amount> amount();
  }
}
