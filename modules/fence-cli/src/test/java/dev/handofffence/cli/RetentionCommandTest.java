package dev.handofffence.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.store.RetentionPolicy;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the options of {@code fence retention}. */
class RetentionCommandTest {

  @AutoClose private final Shell shell = new Shell();

  @Test
  void contract_inheritsTheDurationsThatItDoesNotSet() {
    shell.init();

    assertThat(retention("--contract-key-ttl ping=7d").err()).contains("key TTL must be longer");
    assertThat(retention("--contract-key-ttl ping=7d --contract-work-ttl ping=1h").out())
        .contains("0");
  }

  @Test
  void keys_areKeptUnlessTheirLifetimeIsSet() {
    shell.init();

    retention("");
    retention("--key-ttl 400d");

    assertThat(shell.fence("audit", "export", "--from", "1d", "--to", "2999-01-01T00:00:00Z").out())
        .containsOnlyOnce("keys=" + RetentionPolicy.MAX_TTL)
        .containsOnlyOnce("keys=" + Duration.ofDays(400));
  }

  @Test
  void unknownContract_isReported() {
    shell.init();
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    PrintStream standardError = System.err;
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      assertThat(retention("--contract-work-ttl pnig=90d").exit()).isEqualTo(ExitCode.OK);
    } finally {
      System.setErr(standardError);
    }

    assertThat(log.toString(UTF_8)).containsOnlyOnce("unknown contract pnig");
  }

  @Test
  void minutes_areRefusedBecauseTheyLookLikeMonths() {
    assertThat(shell.fence("retention", "--work-ttl", "84m").err()).contains("must be in days");
    assertThat(retention("--contract-work-ttl ping=120m").err()).contains("must be in days");
  }

  private Shell.Result retention(String options) {
    return shell.fence(("retention --work-ttl 30d " + options).split(" "));
  }
}
