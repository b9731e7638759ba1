package dev.handofffence.internal.claim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.store.Claim;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the transition table of protocol section 5 for every combination of inputs. */
@Tag("slow")
class TransitionTest {

  /**
   * The expected transitions. Each line has the form {@code exit conditions -> permit-state
   * job-state}, and the first matching line applies. {@link Case#conditions} defines the
   * conditions. An omitted condition matches any value, and {@code any} matches every exit. A slash
   * separates a job state from its reason.
   */
  private static final String TABLE =
      """
      SUCCEEDED                                                           -> applied   succeeded
      PENDING                                                             -> unknown   pending/awaiting_outcome

      RECONCILE             manual                                        -> unknown   suspended/manual_resolution
      RECONCILE                                                           -> unknown   suspended/reconciliation_required

      REJECTED              unambiguous canceled                          -> no_effect canceled
      REJECTED              unambiguous                                   -> no_effect failed

      AMBIGUOUS             reconcile                                     -> unknown   suspended/reconciliation_required
      AMBIGUOUS             manual                                        -> unknown   suspended/manual_resolution
      AMBIGUOUS             not-canceled in-time attempt-left             -> unknown   ready
      AMBIGUOUS                                                           -> unknown   suspended/ambiguous_outcome

      LEASE_LOST            reconcile                                     -> unknown   suspended/reconciliation_required
      LEASE_LOST            manual                                        -> unknown   suspended/manual_resolution
      LEASE_LOST            not-canceled in-time                          -> unknown   ready
      LEASE_LOST                                                          -> unknown   suspended/ambiguous_outcome

      RETRY_BEFORE_EFFECT   unambiguous not-canceled in-time attempt-left -> no_effect ready
      RETRY_BEFORE_EFFECT   repeatable not-canceled in-time attempt-left  -> no_effect ready
      RETRY_BEFORE_EFFECT   unambiguous canceled                          -> no_effect canceled
      RETRY_BEFORE_EFFECT   unambiguous                                   -> no_effect failed

      FAILED_WITHOUT_EFFECT unambiguous canceled                          -> no_effect canceled
      FAILED_WITHOUT_EFFECT unambiguous                                   -> no_effect failed

      REQUEUED              unambiguous not-canceled in-time              -> no_effect ready
      REQUEUED              repeatable not-canceled in-time               -> no_effect ready
      REQUEUED              unambiguous canceled                          -> no_effect canceled
      REQUEUED              unambiguous                                   -> no_effect failed

      POSTPONED             unambiguous not-canceled in-time              -> no_effect ready
      POSTPONED             repeatable not-canceled in-time               -> no_effect ready
      POSTPONED             unambiguous canceled                          -> no_effect canceled
      POSTPONED             unambiguous                                   -> no_effect failed

      UNAVAILABLE           unambiguous not-canceled in-time              -> no_effect ready
      UNAVAILABLE           repeatable not-canceled in-time               -> no_effect ready
      UNAVAILABLE           unambiguous canceled                          -> no_effect canceled
      UNAVAILABLE           unambiguous                                   -> no_effect failed

      any                   reconcile                                     -> no_effect suspended/reconciliation_required
      any                   manual                                        -> no_effect suspended/manual_resolution
      any                                                                 -> no_effect suspended/ambiguous_outcome
      """;

  private static Store store;

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @ParameterizedTest
  @EnumSource
  void batchedOutcomes_followTransitionTable(Exit exit) throws SQLException {
    check(exit, TransitionTest::finishBatch);
  }

  @ParameterizedTest
  @EnumSource(names = "LEASE_LOST", mode = EnumSource.Mode.EXCLUDE)
  void singleOutcome_followsTransitionTable(Exit exit) throws SQLException {
    check(exit, TransitionTest::finishBlocking);
  }

  @FunctionalInterface
  private interface OutcomeRecorder {
    void record(SteppedWorker worker, Exit exit, List<Claim> claims) throws SQLException;
  }

  private static void check(Exit exit, OutcomeRecorder recorder) throws SQLException {
    Map<Case, Claim> claims = new LinkedHashMap<>();
    try (SteppedWorker worker = new SteppedWorker(store)) {
      for (ProviderSafety safety : ProviderSafety.values()) {
        Iterator<Claim> claimed = claimBatch(worker, safety, 16).iterator();
        Case.all(exit, safety).forEach(testCase -> claims.put(testCase, claimed.next()));
      }
      claims.forEach(
          (testCase, claim) -> store.change("dispatch", claim.workId(), testCase.columnValues()));
      claims.forEach((testCase, claim) -> {
        if (testCase.isAmbiguous) {
          addUnansweredRequest(claim);
        }
      });
      recorder.record(worker, exit, List.copyOf(claims.values()));
    }

    assertThat(claims)
        .allSatisfy((testCase, claim) ->
            assertThat(store.permits(claim.workId()) + " " + store.state(claim.workId()))
                .isEqualTo(expectedStates(testCase)));
  }

  /** Adds the late report of an earlier attempt whose permit is gone. */
  private static void addUnansweredRequest(Claim claim) {
    store.database.executeWithoutTriggers(
        """
        INSERT INTO durable.outcome (scope_key, work_id, entry, lease_generation, revision, kind, source,
                provider_safety, window_start, window_end)
            SELECT scope_key, work_id, 1, -1, 1, 'ambiguous', 'worker', provider_safety, window_start, window_end
            FROM durable.permit WHERE work_id = '%1$s';
        UPDATE durable.dispatch SET effect = 'unknown', has_outcome = true WHERE work_id = '%1$s'
        """
            .formatted(claim.workId()));
  }

  private static List<Claim> claimBatch(SteppedWorker worker, ProviderSafety safety, int jobs)
      throws SQLException {
    WorkContract<String, String> contract = Store.testContract(safety);
    WorkRows.of(store.database, contract).in(Store.SCOPE).write(jobs - 1);
    List<ClaimedWork> claimed = worker.claimPartitionOf(store.write(contract));
    assertThat(claimed).hasSize(jobs);
    return claimed.stream().map(ClaimedWork::claim).toList();
  }

  /**
   * Records the outcomes as a worker does: it submits them in one batch, then individually records
   * any that the batch could not handle. For {@code LEASE_LOST}, expires and recovers the leases
   * instead.
   */
  private static void finishBatch(SteppedWorker worker, Exit exit, List<Claim> claims)
      throws SQLException {
    if (exit == Exit.LEASE_LOST) {
      claims.forEach(claim -> store.recordHandoff(claim.workId()));
      claims.forEach(claim -> store.expireLease(claim.workId()));
      assertThat(worker.recoverLeases(claims)).doesNotContainNull();
      return;
    }
    List<@Nullable NextState> nextStates =
        worker.finish(claims.stream().map(claim -> SteppedWorker.outcome(claim, exit)).toList());
    for (int i = 0; i < nextStates.size(); i++) {
      if (nextStates.get(i) == null) {
        worker.finishBlocking(claims.get(i), exit);
      }
    }
  }

  private static void finishBlocking(SteppedWorker worker, Exit exit, List<Claim> claims)
      throws SQLException {
    for (Claim claim : claims) {
      worker.finishBlocking(claim, exit);
    }
  }

  private static String expectedStates(Case testCase) {
    return TABLE
        .lines()
        .filter(Predicate.not(String::isBlank))
        .map(line -> line.split("->"))
        .filter(line -> testCase.conditions().containsAll(List.of(line[0].trim().split(" +"))))
        .findFirst()
        .map(line -> line[1].trim().replaceAll(" +", " "))
        .orElseThrow();
  }

  /**
   * The inputs of a transition.
   *
   * @param isAmbiguous whether an earlier attempt may have had an effect
   * @param isInTime whether there is time for another attempt
   * @param hasAttempt whether the retry policy allows another attempt
   */
  private record Case(
      Exit exit,
      ProviderSafety safety,
      boolean isAmbiguous,
      boolean isCanceled,
      boolean isInTime,
      boolean hasAttempt) {

    /** Returns all sixteen combinations of the flags. */
    static List<Case> all(Exit exit, ProviderSafety safety) {
      return IntStream.range(0, 16)
          .mapToObj(bits ->
              new Case(
                  exit, safety, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0))
          .toList();
    }

    /** Returns the table conditions that this case satisfies. */
    List<String> conditions() {
      String policy =
          switch (safety) {
            case IDEMPOTENT, PROVIDER_KEYED -> "repeatable";
            case RECONCILE_BEFORE_RETRY -> "reconcile";
            case MANUAL_RESOLUTION -> "manual";
          };
      Exit sameAs =
          switch (exit) {
            case SNOOZED, THROTTLED, SEND_EXPIRED, HANDOFF_EXPIRED -> Exit.POSTPONED;
            // The attempt has no handoff record.
            case THREW ->
                safety == ProviderSafety.IDEMPOTENT ? Exit.AMBIGUOUS : Exit.RETRY_BEFORE_EFFECT;
            default -> exit;
          };
      return Arrays.asList(
          sameAs.name(),
          "any",
          safety.name(),
          policy,
          isAmbiguous ? "ambiguous" : "unambiguous",
          isCanceled ? "canceled" : "not-canceled",
          isInTime ? "in-time" : "too-late",
          hasAttempt ? "attempt-left" : "no-attempt-left");
    }

    /** Returns this case as dispatch column values, for a contract with three attempts. */
    String columnValues() {
      return "attempt = %d, cancel_requested_at = %s, deadline_at = %s"
          .formatted(
              hasAttempt ? 2 : 3,
              isCanceled ? "clock_timestamp()" : "NULL",
              isInTime ? "NULL" : "clock_timestamp()");
    }
  }
}
