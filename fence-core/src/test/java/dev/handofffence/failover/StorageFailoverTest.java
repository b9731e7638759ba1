package dev.handofffence.failover;

import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static dev.handofffence.failover.Merchant.AUDIT;
import static dev.handofffence.operator.FailoverView.Answer.CONFIRMS;
import static dev.handofffence.operator.FailoverView.Answer.CONTRADICTS;
import static dev.handofffence.operator.FailoverView.Answer.NONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.operator.FlowTarget;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the settings for replicated storage, where both a failover and a restore look like a
 * restart on the same timeline. The standby only serves as a backup.
 */
@Tag("slow")
@Timeout(300)
class StorageFailoverTest extends ReplicatedStore {

  @BeforeEach
  void configure() {
    merchant.store.declareSynchronousReplication(true, AUDIT);
    merchant.store.detectSnapshots(true, AUDIT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restartThatLosesNothing_needsNoOperator(boolean hidesTimeline) {
    if (hidesTimeline) {
      sql(primary, "REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC");
    }
    try (Link worker = start("worker")) {
      worker.cut();
      merchant.enqueue("due");
      if (hidesTimeline) {
        primary.stop();
      } else {
        primary.crash();
      }
      primary.start();
      merchant.enqueue("new");
      worker.restore();

      await()
          .atMost(Merchant.TIMEOUT)
          .untilAsserted(() -> {
            assertThat(merchant.states("due")).containsOnly(SUCCEEDED);
            assertThat(merchant.states("new")).containsOnly(SUCCEEDED);
          });
    }

    assertThat(merchant.charges("due")).containsOnly(1);
    assertThat(merchant.charges("new")).containsOnly(1);
    assertFailover(Kind.RESTART, true);
    assertThat(latest().acknowledgedAt()).isPresent();
  }

  @Test
  void restore_repeatsNoChargeIfTheSenderAnswersInTime() throws IOException {
    try (Link idle = start("idle");
        Link sender = start("sender")) {
      idle.cut();
      sender.cut();
      merchant.enqueue("ran");
      cutReplication();
      sender.restore();
      awaitIdle(primary);
      sender.cut();
      assertThat(merchant.charges("ran")).containsOnly(1);
      primary.crash();
      standby.crash();
      Files.delete(standby.dataDirectory().resolve("standby.signal"));
      standby.start();
      // The wait must not end because this machine is slow.
      sql(
          standby,
          """
          SELECT durable.check_server();
          UPDATE durable.failover SET detected_at = detected_at + interval '1 hour';
          UPDATE durable.server SET review_at = review_at + interval '1 hour'
          """);

      idle.restore();
      awaitAnswers(CONFIRMS, NONE);
      sender.restore();
      awaitAnswers(CONFIRMS, CONTRADICTS);
      awaitTrue(standby, "SELECT bool_and(failover_no = 2) IS NOT FALSE FROM durable.dispatch");
      sql(
          standby,
          """
          UPDATE durable.failover SET detected_at = now() - interval '10 seconds';
          SELECT durable.conclude_failovers()
          """);
      assertThat(merchant.operator.flow().resume(FlowTarget.all(), AUDIT))
          .as("was paused")
          .isTrue();
      awaitIdle(standby);
    }

    assertThat(merchant.charges("ran")).containsOnly(1);
    assertThat(merchant.states("ran")).containsExactly(SUCCEEDED, SUCCEEDED, SUCCEEDED, SUSPENDED);
    assertThat(merchant.operator.failovers().list())
        .map(FailoverView::kind, FailoverView::isLossless)
        .containsExactly(tuple(Kind.LOST_COMMIT, false), tuple(Kind.RESTART, false));
  }

  @Test
  void asynchronousStandby_isStillAProblem() {
    awaitTrue(primary, "SELECT count(*) > 0 FROM pg_stat_replication");

    assertThat(merchant.diagnoses()).contains("declared, but all standbys are asynchronous");
  }

  private Link start(String name) {
    return new Link(merchant, dataSource(DurableDatabase.RUNTIME), name);
  }
}
