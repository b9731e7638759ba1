package dev.handofffence.codegen;

import dev.handofffence.testing.PublicApi;
import org.junit.jupiter.api.Test;

/**
 * Detects unintended changes to this module's public API by comparing it with a checked-in
 * snapshot.
 */
class PublicApiTest {

  @Test
  void api_matchesSnapshot() throws Exception {
    PublicApi.verifySnapshot(MigratedDatabase.class);
  }
}
