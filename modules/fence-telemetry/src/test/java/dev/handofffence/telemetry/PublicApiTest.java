package dev.handofffence.telemetry;

import dev.handofffence.testing.PublicApi;
import org.junit.jupiter.api.Test;

class PublicApiTest {

  @Test
  void api_matchesSnapshot() throws Exception {
    PublicApi.verifySnapshot(WorkMetrics.class);
  }
}
