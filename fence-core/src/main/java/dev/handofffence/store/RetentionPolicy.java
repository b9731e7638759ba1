package dev.handofffence.store;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * How long Work, commands and workers are kept, by the database's clock. Immutable.
 *
 * @param work how long a Work is kept after its last history entry, with its history, permits and
 *     result, and a worker after it was last heard of; {@link #MIN_WORK_TTL} at least
 * @param keys how long after its acceptance a command is recognised, and in any case as long as its
 *     Work is kept; longer than the Work, and {@link #MIN_KEY_TTL} at least. Publish it to those
 *     who repeat commands: afterwards the same command is a new one, with a new effect
 * @param states the states whose Work is removed: none but succeeded, failed and canceled
 */
public record RetentionPolicy(Duration work, Duration keys, Set<WorkState> states) {

  /** A worker that was stopped for an hour still has its late report kept beside the Work. */
  public static final Duration MIN_WORK_TTL = Duration.ofHours(1);

  /** Commands are repeated for days when a queue or a client was down. */
  public static final Duration MIN_KEY_TTL = Duration.ofDays(7);

  /**
   * Checks the values.
   *
   * @param work how long a Work is kept after its last history entry, with its history, permits and
   *     result, and a worker after it was last heard of; {@link #MIN_WORK_TTL} at least
   * @param keys how long after its acceptance a command is recognised, and in any case as long as
   *     its Work is kept; longer than the Work, and {@link #MIN_KEY_TTL} at least. Publish it to
   *     those who repeat commands: afterwards the same command is a new one, with a new effect
   * @param states the states whose Work is removed: none but succeeded, failed and canceled
   * @throws FenceException DUR100 when a window is too short, the identities' is not the longer
   *     one, or a state is not final
   */
  public RetentionPolicy {
    states = Set.copyOf(states);
    if (work.compareTo(MIN_WORK_TTL) < 0) {
      throw invalid("work window is " + work + "; it must be at least " + MIN_WORK_TTL);
    }
    if (keys.compareTo(MIN_KEY_TTL) < 0) {
      throw invalid("identity window is " + keys + "; it must be at least " + MIN_KEY_TTL);
    }
    if (keys.compareTo(work) <= 0) {
      throw invalid("identity window " + keys + " is not longer than that of Work, " + work);
    }
    if (states.isEmpty() || !states.stream().allMatch(WorkState::isTerminal)) {
      throw invalid("states are " + states + "; allowed are SUCCEEDED, FAILED and CANCELED");
    }
  }

  /**
   * {@return a policy that removes Work of every final state}
   *
   * @param work how long ended Work is kept
   * @param keys how long commands are recognised
   */
  public static RetentionPolicy of(Duration work, Duration identities) {
    return new RetentionPolicy(
        work, identities, EnumSet.of(WorkState.SUCCEEDED, WorkState.FAILED, WorkState.CANCELED));
  }

  /**
   * {@return the same policy for Work of these states alone}
   *
   * @param removed none but succeeded, failed and canceled
   */
  public RetentionPolicy onlyStates(Set<WorkState> removed) {
    return new RetentionPolicy(work, keys, removed);
  }

  private static FenceException invalid(String observed) {
    return new FenceException(Problem.INVALID_REQUEST, observed);
  }
}
