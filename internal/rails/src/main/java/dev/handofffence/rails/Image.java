package dev.handofffence.rails;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The PostgreSQL image on which a rail runs its tests.
 *
 * @param name the pinned image, unless {@code -Dfence.test.image} names another
 * @param pinned the image that the POM pins by digest
 */
record Image(String name, String pinned) {

  private static final String PROPERTY = "fence.test.image";

  static Image of(Versions versions) {
    return new Image(versions.get(PROPERTY), versions.get("fence.pinned.image"));
  }

  /**
   * Returns the Maven arguments that run the tests on this image. If it is not the pinned image,
   * the report says so.
   */
  List<String> select(RailRun run) {
    String argument = "-D" + PROPERTY + '=' + name;
    if (!name.equals(pinned)) {
      run.addOption(argument);
      run.addDeviation("Ran on the image " + name + ", not on the pinned image " + pinned + '.');
    }
    run.ignoreExternalServer();
    return List.of("-Dfence.test.server=testcontainers", argument);
  }

  /** Like {@link #select}, but falls back to the embedded server if Docker is not available. */
  List<String> selectIfPossible(RailRun run) {
    if (Docker.isAvailable()) {
      return select(run);
    }
    run.addDeviation(
        "Ran on the embedded server, not on the pinned image, because Docker is not available.");
    run.ignoreExternalServer();
    return List.of("-Dfence.test.server=embedded");
  }

  /**
   * Requires that the tests ran on this image. The embedded servers that crash tests start for
   * themselves are exempt.
   */
  void requireUsed(RailRun run) {
    Conditions.everySharedServer(run, "kind", "testcontainers");
    Conditions.everySharedServer(run, "image", "(.*/)?" + Pattern.quote(name));
  }
}
