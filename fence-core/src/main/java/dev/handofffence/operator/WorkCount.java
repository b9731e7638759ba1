package dev.handofffence.operator;

import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** The number of jobs with the same contract, status and code. Immutable. */
public final class WorkCount {

  private final String contract;
  private final WorkStatus status;
  private final Optional<String> code;
  private final long count;
  private final Duration age;
  private final Duration failingFor;

  /**
   * Creates a count.
   *
   * @param contract the contract name
   * @param status the status of the jobs
   * @param code the suspend reason, the final code or the code of the last attempt
   * @param count the number of jobs
   * @param age how long the oldest job has been due, leased, suspended or finished
   * @param failingFor see {@link #failingFor()}
   */
  public WorkCount(
      String contract,
      WorkStatus status,
      Optional<String> code,
      long count,
      Duration age,
      Duration failingFor) {
    this.contract = contract;
    this.status = status;
    this.code = code;
    this.count = count;
    this.age = age;
    this.failingFor = failingFor;
  }

  /** {@return the contract name} */
  public String contract() {
    return contract;
  }

  /** {@return the state of the jobs} */
  public WorkState state() {
    return status.state();
  }

  /** {@return the status of the jobs} */
  public WorkStatus status() {
    return status;
  }

  /**
   * {@return for retrying jobs, the time since their earliest unsuccessful attempt; otherwise zero}
   */
  public Duration failingFor() {
    return failingFor;
  }

  /**
   * {@return the suspend reason, the final code or the code of the last attempt; empty before the
   * first attempt}
   */
  public Optional<String> code() {
    return code;
  }

  /** {@return the number of jobs} */
  public long count() {
    return count;
  }

  /**
   * {@return how long the oldest job has been due, leased, suspended or finished; zero if all are
   * due in the future}
   */
  public Duration age() {
    return age;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%s %s%s %,d, oldest %02d:%02d:%02d",
        contract,
        status,
        code.map(text -> " " + text).orElse(""),
        count,
        age.toHours(),
        age.toMinutesPart(),
        age.toSecondsPart());
  }
}
