package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.CancellationSource;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob.Row;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The order of the refusals and of the locks, and what happens while the fence waits for one. */
class SpecifiedRefusalsTest extends SpecificationFixture {

  private static final String REVOKE = "UPDATE app.mandate SET active = false";

  /** The fence's locks, in order. */
  enum Lock {
    EPOCH,
    SCOPE,
    WORK,
    DISPATCH,
    PERMIT
  }

  enum Change {
    REVOCATION,
    CANCELLATION,
    DISABLED_SCOPE,
    ROTATION
  }

  @AfterEach
  void repairStore() throws SQLException {
    caller.connection().rollback();
    RefusalCause.repair(database);
  }

  @ParameterizedTest
  @CsvSource({
    "LEASE_EXPIRED, LEASE_EXPIRED",
    "LEASE_MISSING, LEASE_EXPIRED",
    "DEADLINE_PASSED, DEADLINE_PASSED",
    "LEASE_EXPIRED DEADLINE_PASSED, LEASE_EXPIRED",
    "CANCELLATION_REQUESTED LEASE_EXPIRED, CANCELLATION_REQUESTED",
    "DISPATCH_OWNER LEASE_EXPIRED, CLAIM_LOST",
    "WORK_FAILED LEASE_EXPIRED, WORK_TERMINAL",
    "DISPATCH_LEASE_GENERATION, CLAIM_LOST",
    "PERMIT_ABSENT, PERMIT_INVALID",
    "PERMIT_NO_EFFECT, PERMIT_INVALID",
    "WORK_SUCCEEDED, WORK_TERMINAL",
    "PERMIT_ABSENT WORK_SUCCEEDED WORK_NOT_FOUND, WORK_NOT_FOUND",
    "SCOPE_NOT_FOUND, SCOPE_NOT_FOUND",
    "LEASE_EXPIRED PERMIT_ABSENT, LEASE_EXPIRED",
    // A deliberate difference: a finished job has no lease owner to compare.
    "DISPATCH_OWNER WORK_FAILED, WORK_TERMINAL"
  })
  void firstCause_decides(String causes, Problem problem) throws Exception {
    apply(causes);

    assertRefused(problem, execute());
    assertStoppedBeforeTheCallback();
  }

  @Test
  void leaseWithoutAnOwner_isRefused() throws Exception {
    work.update(Row.DISPATCH, "lease_owner = NULL");

    assertRefused(Problem.CLAIM_LOST, execute());
    assertStoppedBeforeTheCallback();
  }

  @ParameterizedTest
  @CsvSource({"CANCELLATION, CANCELLATION_REQUESTED", "DISABLED_SCOPE, SCOPE_DISABLED"})
  void earlierCommand_isRefused(Change change, Problem problem) throws Exception {
    perform(change);

    assertRefused(problem, execute());
    assertStoppedBeforeTheCallback();
  }

  @ParameterizedTest
  @EnumSource(names = {"OTHER_STORE", "OTHER_EPOCH", "SCHEMA_TOO_NEW"})
  void wrongStore_throwsBeforeAnyRefusal(RefusalCause cause) throws Exception {
    apply("LEASE_EXPIRED " + cause);

    assertThrown(cause.problem(), this::execute);
    assertStoppedBeforeTheCallback();
  }

  @ParameterizedTest
  @EnumSource(names = {"DISPATCH_OWNER", "LEASE_EXPIRED"})
  void refusal_doesNotWaitForThePermit(RefusalCause cause) throws Exception {
    cause.apply(database, work);
    try (var competitor = holding(Lock.PERMIT)) {
      assertRefused(cause.problem(), execute());
      competitor.commit();
    }
  }

  @ParameterizedTest
  @EnumSource
  void leaseThatExpiresDuringAWait_isRefused(Lock lock) throws Exception {
    assertExpiresBehind(lock, "lease_expires_at", Problem.LEASE_EXPIRED);
  }

  @ParameterizedTest
  @EnumSource
  void deadlineThatPassesDuringAWait_isRefused(Lock lock) throws Exception {
    assertExpiresBehind(lock, "deadline_at", Problem.DEADLINE_PASSED);
  }

  /** Tries again with more time if the limit has passed before the fence reaches the lock. */
  private void assertExpiresBehind(Lock lock, String limit, Problem problem) throws Exception {
    int backend = caller.backend();
    boolean hasWaited = false;
    for (int millis = 250; !hasWaited && millis < 60_000; millis *= 2) {
      work.update(
          Row.DISPATCH, "%s = clock_timestamp() + interval '%d ms'".formatted(limit, millis));
      try (var competitor = holding(lock)) {
        Background<OperationResult<HandoffResult>> call = Background.start(this::execute);
        while (!hasWaited && !call.isDone()) {
          hasWaited =
              !database
                  .queryValue("SELECT cardinality(pg_blocking_pids(" + backend + "))")
                  .equals("0");
        }
        if (hasWaited) {
          assertThat(heldLocks()).isEqualTo(EnumSet.range(Lock.EPOCH, lock));
        }
        database.execute("SELECT pg_sleep_until('" + work.read(Row.DISPATCH, limit) + "')");
        competitor.commit();
        assertRefused(problem, call.result());
      }
    }
    assertThat(hasWaited).isTrue();
    assertStoppedBeforeTheCallback();
  }

  @ParameterizedTest
  @EnumSource
  void lockTimeout_propagatesAndReleasesTheEarlierLocks(Lock lock) throws Exception {
    try (var competitor = holding(lock)) {
      caller.execute("SET LOCAL lock_timeout = 100");

      assertSqlState("55P03", this::execute);
      assertThat(heldLocks()).containsExactly(lock);
      competitor.commit();
    }
    assertStoppedBeforeTheCallback();
  }

  @Test
  void token_endsALockWait() throws Exception {
    int backend = caller.backend();
    try (var competitor = holding(Lock.PERMIT);
        var source = new CancellationSource()) {
      var call =
          Background.start(
              () -> catchThrowable(() -> execute((tx, token) -> true, source.token())));
      competitor.awaitBlocked(backend);
      source.cancel();

      assertThat(call.result()).isInstanceOf(CancellationException.class);
      competitor.commit();
    }
    assertStoppedBeforeTheCallback();
  }

  @Test
  void revocationInProgress_deniesTheHandoff() throws Exception {
    int backend = caller.backend();
    try (var revocation = CompetingTransaction.open(database)) {
      revocation.execute(REVOKE);
      var call = Background.start(() -> isPrepared(execute()));
      revocation.awaitBlocked(backend);
      revocation.commit();

      assertThat(call.result()).isFalse();
    }
    assertUndoneWithLocksHeld();
  }

  @ParameterizedTest
  @EnumSource
  void laterChange_waitsForTheCommit(Change change) throws Exception {
    assertThat(isPrepared(execute())).isTrue();
    var later = Background.run(() -> perform(change));
    Waits.untilBlockedBy(database, caller.backend());

    assertThat(later).isNotDone();
    assertCommitStores(1);
    later.join();
  }

  private void perform(Change change) {
    switch (change) {
      case REVOCATION -> database.execute(REVOKE);
      case CANCELLATION -> work.cancel();
      case DISABLED_SCOPE -> disableScope();
      case ROTATION -> {
        WorkStore.of(database.owner()).rotateEpoch(AuditInfo.reason("restored"));
        database.endPauseOfRotation();
      }
    }
  }

  private CompetingTransaction holding(Lock lock) throws SQLException {
    CompetingTransaction competitor = CompetingTransaction.open(database);
    switch (lock) {
      case EPOCH -> competitor.holdEpoch();
      case SCOPE -> competitor.holdScope(work);
      default -> competitor.hold(work, List.of(Row.valueOf(lock.name())));
    }
    return competitor;
  }

  private Set<Lock> heldLocks() {
    Set<Lock> held = EnumSet.noneOf(Lock.class);
    if (locks.epochIsLocked()) {
      held.add(Lock.EPOCH);
    }
    if (locks.scopeIsLocked(work)) {
      held.add(Lock.SCOPE);
    }
    locks.lockedRowsOf(work).forEach(row -> held.add(Lock.valueOf(row.name())));
    return held;
  }
}
