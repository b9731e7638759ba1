package org.example.encapsulation;

import dev.handofffence.HandoffFence;
import dev.handofffence.WorkContext;

/**
 * Sample application code for the step {@code packed}. It must compile, because it uses only the
 * library's exported packages.
 */
final class UsesTheApi {

  HandoffFence fence(WorkContext<String, String> job) {
    return job.fence();
  }
}
