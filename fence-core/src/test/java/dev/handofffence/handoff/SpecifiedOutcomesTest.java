package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationSource;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffViolationException;
import dev.handofffence.Problem;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.jooq.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What each outcome of the callback leaves of its writes, the locks and the caller's session. */
class SpecifiedOutcomesTest extends SpecificationFixture {

  @Test
  void approval_isVisibleOnlyAfterTheCommit() throws Exception {
    assertThat(isPrepared(execute())).isTrue();
    assertThat(callbacks).isOne();
    assertAllLocked();
    assertCommitStores(1);
  }

  @Test
  void denial_removesOnlyTheCallbacksWrites() throws Exception {
    assertThat(isPrepared(execute((tx, token) -> !record(tx)))).isFalse();
    assertUndoneWithLocksHeld();
  }

  static List<Exception> exceptions() {
    return List.of(new IOException(), new ArithmeticException(), new CancellationException());
  }

  @ParameterizedTest
  @MethodSource("exceptions")
  void exception_propagatesUnchanged(Exception thrown) throws Exception {
    assertThatThrownBy(() ->
            execute((tx, token) -> {
              record(tx);
              throw thrown;
            }))
        .isSameAs(thrown);
    assertUndoneWithLocksHeld();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "42703 | SELECT nope",
        "42501 | INSERT INTO app.payout VALUES ('other')",
        "40001 | DO $$ BEGIN RAISE serialization_failure; END $$",
        "40P01 | DO $$ BEGIN RAISE deadlock_detected; END $$",
        "57014 | SET LOCAL statement_timeout = 100; SELECT pg_sleep(60)"
      })
  void sqlError_isNeitherRetriedNorARefusal(String state, String sql) throws Exception {
    assertSqlState(state, () -> execute((tx, token) -> record(tx) && tx.dsl().execute(sql) > 0));
    assertUndoneWithLocksHeld();
  }

  @Test
  void canceledToken_preventsTheCallback() throws Exception {
    try (var source = new CancellationSource()) {
      source.cancel();
      assertThatThrownBy(() -> execute((tx, token) -> true, source.token()))
          .isInstanceOf(CancellationException.class);
    }
    assertStoppedBeforeTheCallback();
  }

  @ParameterizedTest
  @ValueSource(strings = {"approves", "denies", "throws"})
  void tokenCanceledInTheCallback_undoesTheWholeCall(String end) throws Exception {
    try (var source = new CancellationSource()) {
      HandoffCallback<Exception> callback =
          (tx, token) -> {
            record(tx);
            source.cancel();
            if (end.equals("throws")) {
              throw new ArithmeticException();
            }
            return end.equals("approves");
          };
      assertThatThrownBy(() -> execute(callback, source.token()))
          .isInstanceOf(CancellationException.class);
    }
    assertThat(callbacks).isOne();
    assertNothingLocked();
    assertCommitStores(0);
  }

  @ParameterizedTest
  @CsvSource({
    "true, LEASE_EXPIRED, LEASE_EXPIRED",
    "true, DEADLINE_PASSED, DEADLINE_PASSED",
    "true, LEASE_EXPIRED DEADLINE_PASSED, LEASE_EXPIRED",
    "false, LEASE_EXPIRED, LEASE_EXPIRED",
    "false, DEADLINE_PASSED, DEADLINE_PASSED",
    "false, LEASE_EXPIRED DEADLINE_PASSED, LEASE_EXPIRED"
  })
  void expiryInTheCallback_overridesItsAnswer(boolean answer, String causes, Problem problem)
      throws Exception {
    assertRefused(
        problem,
        execute((tx, token) -> {
          record(tx);
          apply(causes);
          return answer;
        }));
    assertUndoneWithLocksHeld();
  }

  @Test
  void callback_maySelectItsOwnScope() throws Exception {
    assertThat(isPrepared(execute((tx, token) -> setScope(tx, work.scopeId()) && record(tx))))
        .isTrue();
    assertAllLocked();
    assertCommitStores(1);
  }

  /** A deliberate difference: the specification restores the scope and prepares the handoff. */
  @Test
  void callbackThatSelectsAnotherScope_throws() throws Exception {
    assertThatThrownBy(() -> execute((tx, token) -> record(tx) && setScope(tx, "other")))
        .isInstanceOf(HandoffViolationException.class);
    assertUndoneWithLocksHeld();
  }

  static boolean setScope(Configuration tx, String scope) {
    return tx.dsl().fetch("SELECT durable.set_scope(?)", scope).isNotEmpty();
  }
}
