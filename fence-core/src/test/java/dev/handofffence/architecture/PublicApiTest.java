package dev.handofffence.architecture;

import dev.handofffence.HandoffFence;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PublicApi;
import dev.handofffence.worker.Worker;
import org.junit.jupiter.api.Test;

class PublicApiTest {

  @Test
  void api_matchesSnapshot() throws Exception {
    PublicApi.verifySnapshot(HandoffFence.class, WorkOperator.class, WorkStore.class, Worker.class);
  }
}
