package dev.handofffence.store;

import java.util.Objects;
import java.util.Optional;

/**
 * The result of one pass of retention.
 *
 * @param examined Works and identities that it looked at
 * @param removedWork Works that are gone, with history, permits and result
 * @param removedKeys acceptances that are forgotten: the same command would be a new one
 * @param removedCommands operators' commands that are forgotten
 * @param removedWorkers workers that are forgotten: a pass that starts at the beginning looks for
 *     them first
 * @param next where the next pass goes on; empty when everything was looked at
 */
public record RetentionResult(
    long examined,
    long removedWork,
    long removedKeys,
    long removedCommands,
    long removedWorkers,
    Optional<RetentionPosition> next) {

  /**
   * Checks the values.
   *
   * @param examined Works and identities that it looked at
   * @param removedWork Works that are gone, with history, permits and result
   * @param removedKeys acceptances that are forgotten: the same command would be a new one
   * @param removedCommands operators' commands that are forgotten
   * @param removedWorkers workers that are forgotten: a pass that starts at the beginning looks for
   *     them first
   * @param next where the next pass goes on; empty when everything was looked at
   */
  public RetentionResult {
    Objects.requireNonNull(next, "next");
  }
}
