package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.FenceException;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.store.WorkStore;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Epoch rotation waits for open handoffs. No handoff of the old epoch commits afterwards. */
class EpochRotationTest extends HandoffFixture {

  private static final String ACTIVATE_NEW_EPOCH =
      "UPDATE durable.store SET active_epoch = gen_random_uuid()";

  @AfterEach
  void restoreEpoch() throws Exception {
    caller.commit();
    database.execute("UPDATE durable.store SET active_epoch = '" + epoch() + "'");
  }

  @Test
  void rotation_waitsForAnOpenHandoffTransaction() throws Exception {
    assertPrepared(callFence((tx, token) -> record(tx, "before the rotation")));
    var rotation = Background.start(this::rotate);
    Waits.untilBlockedBy(database, caller.backend());
    assertThat(database.queryValue("SELECT active_epoch FROM durable.store"))
        .isEqualTo(epoch().toString());

    caller.commit();
    assertThat(rotation.result()).isNotEqualTo(epoch());
    assertThat(application.isRecorded("before the rotation")).isTrue();
    assertStoppedBy(Problem.EPOCH_MISMATCH);
  }

  /**
   * The fence reads the active epoch after it acquires the epoch lock, so it sees a rotation that
   * committed while it was waiting.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void callDuringARotation_waitsForItToFinish(boolean commits) throws Exception {
    int backend = caller.backend();
    try (CompetingTransaction rotation = CompetingTransaction.open(database)) {
      rotation.execute(ACTIVATE_NEW_EPOCH);
      var call = Background.start(() -> callFence((tx, token) -> true));
      rotation.awaitBlocked(backend);
      rotation.execute(commits ? "COMMIT" : "ROLLBACK");
      if (commits) {
        assertThrown(Problem.EPOCH_MISMATCH, call::result);
      } else {
        assertPrepared(call.result());
      }
    }
  }

  @Test
  void oldEpoch_cannotCommitAfterTheRotation() throws Exception {
    database.execute("TRUNCATE app.ledger");
    List<Background<Integer>> workers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      RunningJob job = RunningJob.create(database);
      workers.add(Background.start(() -> handOffUntilRefused(job)));
    }
    Waits.until(database, "SELECT count(*) >= 20 FROM app.ledger");
    assertThat(rotate()).isNotEqualTo(epoch());
    int recorded = Integer.parseInt(database.queryValue("SELECT count(*) FROM app.ledger"));

    int committed = 0;
    for (Background<Integer> worker : workers) {
      committed += worker.result();
    }
    assertThat(committed).isEqualTo(recorded);
    assertThat(database.queryValue("SELECT count(*) FROM app.ledger")).isEqualTo("" + recorded);
  }

  /** Commits handoffs until the fence refuses one, and returns the number committed. */
  private int handOffUntilRefused(RunningJob job) throws Exception {
    try (CallerSession session = CallerSession.open(database)) {
      for (int count = 0; ; count++) {
        String operation = job.scopeId() + " " + count;
        try {
          assertPrepared(
              job.handOff(
                  session.connection(),
                  (tx, token) -> record(tx, operation),
                  CancellationToken.none()));
        } catch (FenceException e) {
          assertThat(e.problem()).isEqualTo(Problem.EPOCH_MISMATCH);
          return count;
        }
        session.commit();
      }
    }
  }

  private UUID rotate() {
    UUID next =
        WorkStore.of(database.owner()).rotateEpoch(AuditInfo.reason("restored").actor("deployer"));
    database.endPauseOfRotation();
    return next;
  }

  private UUID epoch() {
    return database.epoch();
  }

  private static void assertPrepared(OperationResult<HandoffResult> result) {
    assertThat(result.orElseThrow().handoffPrepared()).isTrue();
  }
}
