package dev.handofffence.crash;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.testing.history.Violation;
import java.util.stream.Collectors;

/**
 * A child process that runs the scenario for a deliberate bug (a {@link Fault}) and prints the
 * protocol rules that the history checker reports as violated.
 */
final class FaultMain {

  private FaultMain() {}

  /** Runs the scenario. The arguments are the fault's name and the test server's JDBC URL. */
  public static void main(String[] arguments) throws Exception {
    ChildJvm.exitWithParent(() -> {});
    System.setProperty("FENCE_TEST_JDBC_URL", arguments[1]);
    CrashFixture fixture = new CrashFixture();
    Fault.valueOf(arguments[0]).runScenario(fixture);
    ChildJvm.print(
        fixture.violations().stream()
            .map(Violation::rule)
            .map(Enum::name)
            .distinct()
            .collect(Collectors.joining(" ", "broken: ", "")));
    System.exit(0);
  }
}
