package dev.handofffence.rails;

import java.io.IOException;

/**
 * Publishes a unique version to an empty repository, then checks consumer applications,
 * encapsulation and the API compatibility gate against it.
 */
record PackedRail(Versions versions) implements Rail {

  @Override
  public String name() {
    return "packed";
  }

  @Override
  public void run(RailRun run) throws IOException {
    Publication publication = Publication.publish(run, versions);
    Consumers consumers = new Consumers(run, publication, versions);
    consumers.application("modular", true);
    consumers.application("classpath", false);
    consumers.plain();
    new EncapsulationCheck(run, consumers).verify();
    new ApiBaseline(run, publication).compare();
    publication.repository().requirePublishedModules();
    Conditions.allPassed(run);
    Conditions.noneSkipped(run);
  }
}
