package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/** Runs the two commands at the top of the README on the newest installed JDK. */
record ReadmeRail() implements Rail {

  @Override
  public String name() {
    return "readme";
  }

  @Override
  public void run(RailRun run) throws IOException {
    runOnNewest(run, Jdk.installed());
  }

  static void runOnNewest(RailRun run, List<Jdk> jdks) throws IOException {
    run.useJdk(
        jdks.stream()
            .max(Comparator.comparing(Jdk::version))
            .orElseThrow(() -> new MissingPrerequisiteException("a JDK in FENCE_NEWER_JDK")));
    Path source = run.copySource("source");
    run.maven("quickstart", source, List.of("-q", "-Pquickstart"));
    run.test("verify", source, List.of("verify", "-Dfence.facts=" + run.serverFactsDirectory()));
  }
}
