package dev.handofffence.rails;

import java.io.IOException;

/**
 * Tests the packaged artifacts. It publishes the library to an empty Maven repository and builds
 * sample applications against that repository. The rail also verifies that internal classes are
 * inaccessible and that the build detects incompatible API changes.
 */
record PackedRail(Versions versions) implements Rail {

  @Override
  public String name() {
    return "packed";
  }

  @Override
  public void run(RailRun run) throws IOException {
    Publication publication = Publication.release(run, versions);
    Consumers consumers = new Consumers(run, publication, versions);
    consumers.application("modular", true);
    consumers.application("classpath", false);
    consumers.plain();
    new EncapsulationCheck(run, consumers).verify();
    new ApiBaseline(run, publication).compare();
    publication.requireRelease();
  }
}
