package dev.handofffence.architecture;

import dev.handofffence.HandoffFence;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PublicApi;
import dev.handofffence.tools.OperatorTools;
import dev.handofffence.worker.Worker;
import org.junit.jupiter.api.Test;

/** Compares the public API with a checked-in snapshot to detect unintended changes. */
class PublicApiTest {

  @Test
  void api_matchesSnapshot() throws Exception {
    PublicApi.verifySnapshot(
        HandoffFence.class, WorkOperator.class, WorkStore.class, Worker.class, OperatorTools.class);
  }
}
