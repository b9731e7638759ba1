package dev.handofffence.rails;

import java.io.IOException;

/**
 * Tests the published library with the newest supported jOOQ version. A sample application is built
 * twice: first with table classes from the newest jOOQ code generator, and then with classes from
 * the oldest supported generator.
 */
record JooqRail(Versions versions) implements Rail {

  /** The Java version that the newest jOOQ requires. */
  private static final int MIN_JDK = 21;

  @Override
  public String name() {
    return "jooq";
  }

  @Override
  public void run(RailRun run) throws IOException {
    Jdk jdk = Conditions.requireJdk(MIN_JDK);
    String newest = versions.get("jooq.newest.version");
    String runtime = "-Djooq.version=" + newest;
    String generator = "-Djooq.codegen.version=" + newest;
    Publication publication = Publication.of(run, versions, Consumers.MODULES);
    run.useJdk(jdk);
    Consumers consumers = new Consumers(run, publication, versions);
    consumers.application("newest jOOQ", true, runtime, generator);
    consumers.application("newest jOOQ, oldest generator", true, runtime);
  }
}
