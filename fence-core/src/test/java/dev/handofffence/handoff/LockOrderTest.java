package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.HandoffResult;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob.Row;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Uses separate connections to check the order and mode in which a handoff acquires its locks. */
class LockOrderTest extends HandoffFixture {

  private final ExecutorService helper = Executors.newSingleThreadExecutor();

  /** Allows tests to write inconsistent schema versions. */
  @BeforeAll
  void dropTheConstraint() {
    database.execute("ALTER TABLE durable.store DROP CONSTRAINT store_versions_check");
    // The trigger would wait for the competitor, which locks rows without the epoch lock. Only the
    // short entry depends on it.
    database.execute("ALTER TABLE durable.store DISABLE TRIGGER store_mark_leased_trg");
  }

  @AfterAll
  void stopHelper() {
    helper.shutdownNow();
  }

  @Test
  void epoch_isTheFirstLock() throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.holdEpoch();
      Future<HandoffResult> waiting = callFenceInBackground(competitor);

      assertThat(locks.scopeIsLocked(work)).isFalse();
      assertThat(locks.lockedRowsOf(work)).isEmpty();
      assertContinuesAfter(competitor, waiting);
    }
  }

  @Test
  void scope_isLockedAfterTheEpochAndBeforeAnyRow() throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.holdScope(work);
      Future<HandoffResult> waiting = callFenceInBackground(competitor);

      assertThat(locks.epochIsLocked()).isTrue();
      assertThat(locks.lockedRowsOf(work)).isEmpty();
      assertContinuesAfter(competitor, waiting);
    }
  }

  @ParameterizedTest
  @EnumSource
  void row_isLockedInOrder(Row row) throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.hold(work, Set.of(row));
      Future<HandoffResult> waiting = callFenceInBackground(competitor);

      assertThat(locks.epochIsLocked()).isTrue();
      assertThat(locks.scopeIsLocked(work)).isTrue();
      assertThat(locks.lockedRowsOf(work)).isEqualTo(EnumSet.range(Row.WORK, row));
      assertContinuesAfter(competitor, waiting);
    }
  }

  @ParameterizedTest
  @EnumSource
  void refusal_neitherWaitsForNorLocksLaterRows(RefusalCause cause) throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      if (cause.stage() == RefusalCause.Stage.STORE) {
        competitor.holdScope(work);
      }
      competitor.hold(work, rowsAfter(cause.stage()));
      cause.apply(database, work);

      // If the fence requested one of the competitor's locks, this call would time out.
      assertStoppedBy(cause.problem());
    } finally {
      RefusalCause.repair(database);
    }
    assertNothingLocked();
  }

  @Test
  void openHandoff_allowsRenewalAndForeignKeyChecks() throws Exception {
    callFence((tx, token) -> true);

    String key = work.key();
    assertThat(locks.mayLock("durable.dispatch", key, "FOR NO KEY UPDATE")).isTrue();
    assertThat(locks.mayLock("durable.work", key, "FOR KEY SHARE")).isTrue();
    assertThat(locks.mayLock("durable.permit", key, "FOR KEY SHARE")).isTrue();
    work.update(Row.DISPATCH, "lease_expires_at = clock_timestamp() + interval '2 hours'");
  }

  @Test
  void openHandoff_blocksChangesToItsRows() throws Exception {
    callFence((tx, token) -> true);

    String key = work.key();
    assertThat(locks.mayLock("durable.work", key, "FOR NO KEY UPDATE")).isFalse();
    assertThat(locks.mayLock("durable.permit", key, "FOR NO KEY UPDATE")).isFalse();
    assertThat(locks.mayLock("durable.dispatch", key, "FOR UPDATE")).isFalse();
  }

  /** Returns the rows that the fence locks only after its checks at the given stage have passed. */
  private static Set<Row> rowsAfter(RefusalCause.Stage stage) {
    return switch (stage) {
      case STORE, SCOPE -> EnumSet.allOf(Row.class);
      case WORK -> EnumSet.of(Row.DISPATCH, Row.PERMIT);
      case DISPATCH -> EnumSet.of(Row.PERMIT);
      case PERMIT -> EnumSet.noneOf(Row.class);
    };
  }

  private Future<HandoffResult> callFenceInBackground(CompetingTransaction competitor)
      throws Exception {
    int backend = caller.backend();
    caller.commit();
    Future<HandoffResult> waiting =
        helper.submit(() -> callFence((tx, token) -> true).orElseThrow());
    competitor.awaitBlocked(backend);
    return waiting;
  }

  private static void assertContinuesAfter(
      CompetingTransaction competitor, Future<HandoffResult> waiting) throws Exception {
    competitor.commit();
    assertThat(waiting.get().handoffPrepared()).isTrue();
  }
}
