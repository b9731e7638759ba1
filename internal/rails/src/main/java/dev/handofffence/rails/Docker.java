package dev.handofffence.rails;

import org.testcontainers.DockerClientFactory;

/** Detects Docker through Testcontainers. */
final class Docker {

  private Docker() {}

  static boolean isAvailable() {
    return DockerClientFactory.instance().isDockerAvailable();
  }

  static void requireAvailable() {
    if (!isAvailable()) {
      throw new RailException("needs Docker, which is not available");
    }
  }
}
