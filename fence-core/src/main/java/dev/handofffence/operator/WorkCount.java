package dev.handofffence.operator;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * The number of jobs with the same contract, status, code and effect.
 *
 * @param contract the contract name
 * @param status the status of the jobs
 * @param code the suspend reason of suspended jobs, or the final code of finished jobs. For other
 *     jobs, it is the code of their last unsuccessful attempt, if any
 * @param effect whether the jobs have had their effect
 * @param count the number of jobs
 * @param age how long the oldest job has been due, leased, suspended or finished, depending on the
 *     status; zero if all jobs are due in the future
 * @param unpausedAge like {@code age}, but ignores the queued and retrying jobs that are paused
 * @param failingFor for retrying jobs, the time since their earliest unsuccessful attempt;
 *     otherwise zero
 */
public record WorkCount(
    String contract,
    WorkStatus status,
    Optional<String> code,
    Effect effect,
    long count,
    Duration age,
    Duration unpausedAge,
    Duration failingFor) {

  /** {@return the state of the jobs} */
  public WorkState state() {
    return status.state();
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
