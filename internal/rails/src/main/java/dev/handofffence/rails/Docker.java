package dev.handofffence.rails;

import org.testcontainers.DockerClientFactory;

/** Detects Docker through Testcontainers. */
final class Docker {

  private Docker() {}

  static boolean isAvailable() {
    return DockerClientFactory.instance().isDockerAvailable();
  }
}
