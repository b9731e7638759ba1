package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.testing.CapturedLog;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The fence preserves the caller's connection and session settings. */
class CallerSettingsTest extends HandoffFixture {

  private static final List<String> TIMEOUTS =
      List.of("lock_timeout", "statement_timeout", "idle_in_transaction_session_timeout");

  /**
   * The fence temporarily changes the connection's network timeout while it cleans up after a call.
   */
  @ParameterizedTest
  @EnumSource
  void networkTimeout_isRestoredAfterEveryOutcome(CallOutcome outcome) throws Exception {
    caller.connection().setNetworkTimeout(Runnable::run, 60_000);

    outcome.produce(database, work, caller.connection(), "network timeout " + outcome);

    assertThat(caller.connection().getNetworkTimeout()).isEqualTo(60_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "5min"})
  void timeouts_areNotChanged(String value) throws Exception {
    setTimeouts(value);
    callFence(
            (tx, token) -> {
              assertTimeouts(value);
              return record(tx, "timeouts " + value);
            })
        .orElseThrow();
    assertTimeouts(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"lock_timeout", "statement_timeout", "idle_in_transaction_session_timeout"})
  void unboundedTimeout_isLoggedOnce(String name) throws Exception {
    setTimeouts("5min");
    caller.execute("SET " + name + " = 0");
    assertThat(logOfTwoHandoffs()).containsOnlyOnce("block its job indefinitely");
  }

  @Test
  void boundedTimeouts_areNotLogged() throws Exception {
    setTimeouts("5min");
    assertThat(logOfTwoHandoffs()).doesNotContain("block its job indefinitely");
  }

  private String logOfTwoHandoffs() throws Exception {
    WorkQueue queue = RunningJob.queue(database).build();
    try (CapturedLog log = CapturedLog.start()) {
      for (int call = 0; call < 2; call++) {
        work = RunningJob.create(database, queue);
        callFence((tx, token) -> true).orElseThrow();
      }
      return log.text();
    }
  }

  private void setTimeouts(String value) throws Exception {
    for (String name : TIMEOUTS) {
      caller.execute("SET " + name + " = '" + value + "'");
    }
    caller.commit();
  }

  private void assertTimeouts(String value) throws Exception {
    for (String name : TIMEOUTS) {
      assertThat(caller.queryValue("SHOW " + name)).as(name).isEqualTo(value);
    }
  }
}
