package org.example.encapsulation;

import dev.handofffence.HandoffFence;
import dev.handofffence.WorkContext;

/** Must compile: it uses only exported packages. */
final class UsesTheApi {

  HandoffFence fence(WorkContext<String, String> work) {
    return work.fence();
  }
}
