package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A rail that runs the test suite in a specific environment, such as one PostgreSQL version.
 *
 * @param name the rail's name
 * @param arguments additional Maven arguments
 * @param ownServer whether the tests start their own PostgreSQL server even if {@code
 *     FENCE_TEST_JDBC_URL} names an existing one
 * @param before checks prerequisites
 * @param after checks that the intended environment was used
 */
record TestRail(
    String name,
    List<String> arguments,
    boolean ownServer,
    Runnable before,
    Consumer<RailRun> after)
    implements Rail {

  @Override
  public void run(RailRun run) throws IOException {
    before.run();
    if (ownServer) {
      run.setVariable("FENCE_TEST_JDBC_URL", "");
    }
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
