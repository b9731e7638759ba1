package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.testing.NextSchema;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs this release's commands on the schema of the next release. */
@Tag("slow")
class NextSchemaTest {

  private static final String COMMANDS =
      """
      migrate
      status
      stats
      work list
      work show order-1
      work errors order-1
      work cancel order-1 --reason test
      calls list
      conflicts list
      flow pause --contract pay --reason test
      flow status
      flow resume --contract pay --reason test
      schedule list
      scopes list
      workers list
      failover list
      epoch show
      """;

  @AutoClose private final Shell shell = new Shell();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commands_succeed(boolean singleRole) {
    assertThat((singleRole ? shell.fence("init", "--single-role") : shell.init()).exit()).isZero();
    var pay = WorkContract.of("pay", String.class, String.class, ProviderSafety.IDEMPOTENT);
    WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES))
        .enqueueAndCommit(pay.request("order-1", "1"));

    NextSchema.applyAll(shell.dataSource());

    for (String command : COMMANDS.lines().toList()) {
      Shell.Result result = shell.fence(command.split(" ", -1));
      assertThat(result.exit()).as("%s: %s", command, result).isZero();
    }
    Shell.Result doctor = shell.fence("doctor");
    assertThat(doctor.err()).isEmpty();
    assertThat(doctor.out()).isNotEmpty().doesNotContain("next_", "clock_advance", "privileges");
  }
}
