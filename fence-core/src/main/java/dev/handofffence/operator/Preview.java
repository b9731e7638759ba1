package dev.handofffence.operator;

import dev.handofffence.Provisional;
import java.util.List;
import java.util.Map;

/**
 * The jobs that a command would change, as found by a {@linkplain WorkOperator#dryRun() dry run}
 * (protocol section 7).
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public sealed interface Preview permits DefaultPreview {

  /**
   * Creates a preview with immutable copies of its arguments, for {@link CommandResult#preview}.
   *
   * @param jobs the jobs and their revisions
   * @param counts the number of jobs by label; the copy is sorted by label
   * @param consequences the number of jobs by consequence; the copy is in declaration order
   * @return the preview
   */
  static Preview of(
      List<WorkRevision> jobs, Map<String, Long> counts, Map<Consequence, Long> consequences) {
    return new DefaultPreview(jobs, counts, consequences);
  }

  /**
   * {@return the jobs and their revisions; pass them to {@link WorkFilter#exactly} to run the
   * command on exactly these jobs}
   */
  List<WorkRevision> jobs();

  /**
   * {@return the number of jobs per label} A label consists of the contract, status and code, such
   * as {@code charge-card failed provider_503}.
   */
  Map<String, Long> counts();

  /**
   * {@return the number of jobs by what the command means for their effect; empty for {@link
   * WorkOperator#retryCalls}}
   */
  Map<Consequence, Long> consequences();
}
