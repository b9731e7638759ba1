package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A rail that runs the test suite in a specific environment, such as behind PgBouncer.
 *
 * @param name the rail's name
 * @param before checks prerequisites and returns additional Maven arguments
 * @param after checks that the intended environment was used
 */
record TestRail(String name, Function<RailRun, List<String>> before, Consumer<RailRun> after)
    implements Rail {

  @Override
  public void run(RailRun run) throws IOException {
    List<String> arguments = before.apply(run);
    Path source = run.copySource("source");
    List<String> all =
        new ArrayList<>(List.of("verify", "-Dfence.facts=" + run.serverFactsDirectory()));
    all.addAll(arguments);
    try {
      run.maven("build and test", source, all);
    } finally {
      run.collectResults(source);
    }
    run.addArtifacts(Published.jars(source));
    Conditions.allPassed(run);
    after.accept(run);
  }
}
