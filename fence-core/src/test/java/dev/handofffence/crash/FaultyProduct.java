package dev.handofffence.crash;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.testing.history.Violation;
import java.util.stream.Collectors;

/** The process that plays the scene of a fault, and says which rules are broken then. */
final class FaultyProduct {

  private FaultyProduct() {}

  /** Arguments: the fault, and the server as {@code FENCE_TEST_JDBC_URL} names it. */
  public static void main(String[] arguments) throws Exception {
    ChildJvm.endWithParent(() -> {});
    System.setProperty("FENCE_TEST_JDBC_URL", arguments[1]);
    CrashFixture scene = new CrashFixture();
    Fault.valueOf(arguments[0]).play(scene);
    ChildJvm.print(
        scene.violations().stream()
            .map(Violation::rule)
            .map(Enum::name)
            .distinct()
            .collect(Collectors.joining(" ", "broken: ", "")));
    System.exit(0);
  }
}
