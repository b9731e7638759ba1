package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.PostgresServer;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FailoverCommandsTest {
  @AutoClose private final Shell shell = new Shell();

  @Test
  void failover_isListedAndAcknowledged() {
    assertThat(shell.init().exit()).isEqualTo(ExitCode.OK);
    DSL.using(PostgresServer.shared().superuser(shell.database), SQLDialect.POSTGRES)
        .execute("UPDATE durable.server SET timeline = 0");

    assertThat(shell.fence("failover", "configure").exit()).isEqualTo(ExitCode.USAGE);
    run("configure --synchronous=false --sentinel=true");
    assertThat(run("list")).contains("RECOVERY", "false");
    run("acknowledge 1 --reason compared");
    assertThat(run("list")).contains("compared", "false");
    run("no-data-loss 1 --reason replayed");
    assertThat(run("list --json")).contains("replayed", "true");
    assertThat(run("prepare --pause 2m")).contains("true");
  }

  private String run(String arguments) {
    var result = shell.fence(("failover " + arguments).split(" "));
    assertThat(result.exit()).as(result.toString()).isEqualTo(ExitCode.OK);
    return result.out();
  }
}
