package dev.handofffence.rails;

import org.testcontainers.DockerClientFactory;

/** Detects Docker through Testcontainers. */
final class Docker {

  private Docker() {}

  static void requireAvailable() {
    if (!DockerClientFactory.instance().isDockerAvailable()) {
      throw new RailException("needs Docker, which is not available");
    }
  }
}
