package dev.handofffence.tools;

import dev.handofffence.Effect;
import dev.handofffence.Provisional;
import dev.handofffence.operator.WorkView;
import java.util.List;

/**
 * A job and those that have {@linkplain dev.handofffence.WorkQueue#replace replaced} it. Immutable.
 */
@Provisional
public interface ChainView {

  /** {@return the jobs, in the order in which they were tried} Retention removes the first ones. */
  List<WorkView> jobs();

  /** {@return {@code YES} if any job has had the effect, and {@code NO} only if none can have} */
  Effect effect();

  /** {@return English sentences that explain the effect; the wording may change in any release} */
  String description();
}
