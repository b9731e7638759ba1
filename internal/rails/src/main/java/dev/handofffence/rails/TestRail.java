package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A step that runs one Maven build with a part of the test suite.
 *
 * @param name the rail's name
 * @param before checks prerequisites and returns the Maven arguments
 * @param after checks that the intended environment was used
 */
record TestRail(String name, Function<RailRun, List<String>> before, Consumer<RailRun> after)
    implements Rail {

  TestRail(String name, Function<RailRun, List<String>> before) {
    this(name, before, run -> {});
  }

  @Override
  public void run(RailRun run) throws IOException {
    List<String> arguments = before.apply(run);
    Path source = run.copySource("source");
    List<String> all = new ArrayList<>(arguments);
    all.add("-Dfence.facts=" + run.serverFactsDirectory());
    run.test("build and test", source, all);
    run.addArtifacts(Published.jars(source));
    after.accept(run);
  }
}
