package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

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

  private Shell.Result retention(String options) {
    return shell.fence(("retention --work-ttl 30d " + options).split(" "));
  }
}
