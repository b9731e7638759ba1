package dev.handofffence.operator;

import dev.handofffence.Problem;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The number of jobs that an operator command changed or refused. Immutable. */
public final class CommandResult {

  private final long changed;
  private final Preview preview;
  private final Map<Problem, Long> refused = new EnumMap<>(Problem.class);

  private CommandResult(long changed, Map<Problem, Long> refused, Preview preview) {
    this.preview = preview;
    this.changed = changed;
    this.refused.putAll(refused);
  }

  /**
   * Creates a result.
   *
   * @param changed the number of changed jobs
   * @param refused the number of refused jobs for each reason for refusal; copied
   * @return the result
   */
  public static CommandResult of(long changed, Map<Problem, Long> refused) {
    return new CommandResult(changed, refused, Preview.of(List.of(), Map.of(), Map.of()));
  }

  /**
   * Attaches the preview of a dry run.
   *
   * @param preview the jobs that would change
   * @return a copy with this preview
   */
  public CommandResult preview(Preview preview) {
    return new CommandResult(changed, refused, Objects.requireNonNull(preview, "preview"));
  }

  /**
   * {@return the jobs that the command would change; empty unless this is the result of a dry run}
   */
  public Preview preview() {
    return preview;
  }

  /**
   * {@return the number of changed jobs, including those changed by earlier calls with the same
   * command ID; for a dry run, the number that would change}
   */
  public long changed() {
    return changed;
  }

  /** {@return the number of matching jobs that were left unchanged, for each reason for refusal} */
  public Map<Problem, Long> refused() {
    return Collections.unmodifiableMap(refused);
  }

  /**
   * Adds two results.
   *
   * @param other the result to add
   * @return a new result with the sums and without a preview
   */
  public CommandResult plus(CommandResult other) {
    Map<Problem, Long> sum = new EnumMap<>(refused);
    other.refused.forEach((problem, count) -> sum.merge(problem, count, Long::sum));
    return of(changed + other.changed, sum);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(changed + " changed");
    refused.forEach(
        (problem, count) -> text.append(", ").append(count + " refused with " + problem.code()));
    return text.toString();
  }
}
