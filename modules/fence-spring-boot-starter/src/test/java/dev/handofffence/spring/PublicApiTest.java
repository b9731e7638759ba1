package dev.handofffence.spring;

import dev.handofffence.testing.PublicApi;
import org.junit.jupiter.api.Test;

class PublicApiTest {

  @Test
  void api_matchesSnapshot() throws Exception {
    PublicApi.verifySnapshot(ConsoleUsers.class);
  }
}
