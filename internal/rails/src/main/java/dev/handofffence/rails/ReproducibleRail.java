package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds the published artifacts twice, in different directories and time zones, and verifies that
 * both builds produce identical files.
 */
record ReproducibleRail() implements Rail {

  private static final String VERSION = "0.0.0-reproducible";

  @Override
  public String name() {
    return "reproducible";
  }

  @Override
  public void run(RailRun run) throws IOException {
    Map<String, String> first = build(run, "first", "Pacific/Auckland");
    Map<String, String> second = build(run, "second", "America/St_Johns");
    requireIdentical(first, second);
  }

  /**
   * Fails unless both builds have the same artifacts. Each map contains the digests by file name.
   */
  static void requireIdentical(Map<String, String> first, Map<String, String> second) {
    Set<String> different = new TreeSet<>(first.keySet());
    different.addAll(second.keySet());
    different.removeIf(name -> Objects.equals(first.get(name), second.get(name)));
    if (!different.isEmpty()) {
      throw new RailException("artifacts differ: " + different);
    }
  }

  private static Map<String, String> build(RailRun run, String name, String zone)
      throws IOException {
    run.setVariable("TZ", zone);
    Publication built = Publication.release(run, name, name + "-repository", VERSION);
    Map<String, String> digests = new TreeMap<>();
    for (Path artifact : built.repository().artifacts()) {
      digests.put(artifact.getFileName().toString(), Sha256.of(artifact));
    }
    return digests;
  }
}
