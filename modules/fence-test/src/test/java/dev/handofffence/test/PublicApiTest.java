package dev.handofffence.test;

import dev.handofffence.testing.PublicApi;
import org.junit.jupiter.api.Test;

class PublicApiTest {

  @Test
  void api_matchesSnapshot() throws Exception {
    PublicApi.verifySnapshot(FakeProvider.class);
  }
}
