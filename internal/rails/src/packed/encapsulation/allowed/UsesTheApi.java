package org.example.encapsulation;

import dev.handofffence.HandoffFence;
import dev.handofffence.WorkContext;

/** The control: the same project compiles as long as it keeps to the exported packages. */
final class UsesTheApi {

  HandoffFence fence(WorkContext<String, String> work) {
    return work.fence();
  }
}
