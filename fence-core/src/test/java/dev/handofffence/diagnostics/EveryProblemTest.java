package dev.handofffence.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Every entry of the catalog comes out of the public surface, on a real database: a code that
 * nothing gives would be a page without a way to it.
 */
@Timeout(300)
class EveryProblemTest {

  private final ProblemFixture scene = new ProblemFixture();

  @AfterEach
  void close() {
    scene.close();
  }

  @ParameterizedTest
  @EnumSource
  void problem_comesOutOfThePublicSurface(Problem problem) throws Exception {
    assertThat(provoke(problem)).isEqualTo(problem);
  }

  /** Without a default: a new entry of the catalog does not compile until it is provoked here. */
  private Problem provoke(Problem problem) throws Exception {
    return switch (problem) {
      case INVALID_REQUEST -> scene.oversizedPayload();
      case TRANSACTION_REQUIRED -> scene.acceptanceWithoutATransaction();
      case IDEMPOTENCY_CONFLICT -> scene.sameCommandWithAnotherContent();
      case STORE_UNAVAILABLE -> scene.databaseThatDoesNotExist();
      case CLAIM_LOST -> scene.fenceAfter("dispatch", "lease_generation = lease_generation + 1");
      case LEASE_EXPIRED -> scene.fenceAfter("dispatch", "lease_expires_at = clock_timestamp()");
      case AMBIGUOUS_OUTCOME -> scene.suspendedByAnExecutorThatThrows();
      case SCOPE_DISABLED -> scene.acceptanceInADisabledScope();
      case EPOCH_MISMATCH -> scene.rotationOfAnInactiveEpoch();
      case CONTRACT_UNAVAILABLE -> scene.suspendedByACodecThatThrows();
      case WORK_TERMINAL -> scene.cancellationOfCanceledWork();
      case WORK_NOT_FOUND -> scene.fenceAfter("work", "work_id = gen_random_uuid()");
      case REVISION_CONFLICT -> scene.cancellationOfAnEarlierRevision();
      case SCOPE_NOT_FOUND -> scene.disablingOfAnUnknownScope();
      case STORE_MISMATCH -> scene.acceptanceInAnotherStore();
      case TRANSITION_REJECTED -> scene.releaseOfReadyWork();
      case EVIDENCE_REQUIRED -> scene.resolutionWithoutItsResult();
      case COMMAND_IN_PROGRESS -> scene.cancellationOfLockedWork();
      case NO_LIVE_INVOCATION -> scene.fenceAfterItsInvocation();
      case PERMIT_INVALID ->
          scene.fenceAfter("permit", "state = 'no_effect', settled_at = clock_timestamp()");
      case CANCELLATION_REQUESTED ->
          scene.fenceAfter("dispatch", "cancel_requested_at = clock_timestamp()");
      case DEADLINE_PASSED -> scene.acceptanceAfterItsDeadline();
      case HANDOFF_MISSING -> scene.successWithoutAHandoff();
      case HANDOFF_MISUSED -> scene.secondHandoffOfAnAttempt();
      case CALLBACK_VIOLATION -> scene.callbackThatRuns("SET LOCAL search_path = elsewhere");
      case TRANSACTION_STATE_UNKNOWN -> scene.callbackThatRuns("ROLLBACK");
      case HANDOFF_NOT_COMMITTED -> scene.handoffThatIsRolledBack();
      case SCHEMA_MISSING -> scene.schemaAfter("ALTER SCHEMA durable RENAME TO elsewhere");
      case SCHEMA_TOO_OLD ->
          scene.schemaAfter(
              "UPDATE durable.store SET schema_version = 0, min_writer_version = 0, min_reader_version = 0");
      case SCHEMA_TOO_NEW ->
          scene.schemaAfter(
              "UPDATE durable.store SET schema_version = 1000, min_writer_version = 1000");
      case SCHEMA_INCONSISTENT ->
          scene.schemaAfter("ALTER TABLE durable.work DISABLE ROW LEVEL SECURITY");
      case WORKER_STALLED -> scene.hostWhosePassHangs();
      case STORE_BUSY -> scene.passOverALockedTable();
      case EXECUTORS_STUCK -> scene.hostWhoseExecutorDoesNotReturn();
    };
  }
}
