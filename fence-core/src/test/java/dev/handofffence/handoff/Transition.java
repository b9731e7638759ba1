package dev.handofffence.handoff;

import dev.handofffence.Problem;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RunningJob;
import java.sql.SQLException;

/**
 * State changes after which the fence refuses a worker's handoff. Each is written in plain SQL so
 * that a test can keep the transaction open. The SQL uses the lock order and roles that
 * docs/internals/protocol.md specifies.
 *
 * <p>In the SQL, {@code %1$s} is the condition that selects the job, and {@code %2$s} is the scope
 * key.
 */
enum Transition {
  /** An operator disables the job's scope, which suspends the job. */
  SCOPE_DISABLED(
      Problem.SCOPE_DISABLED,
      """
      SELECT durable.lock_exclusively(%2$s, interval '20 s');
      UPDATE durable.scope SET disabled_at = clock_timestamp(), disabled_by = 'operator',
          disable_reason = 'test' WHERE scope_key = %2$s;
      SELECT 1 FROM durable.dispatch WHERE %1$s FOR UPDATE;
      UPDATE durable.dispatch SET state = 'suspended', reason = 'scope_disabled', lease_owner = NULL,
          revision = revision + 1, effect = 'unknown' WHERE %1$s;
      UPDATE durable.permit SET state = 'unknown', ended_at = clock_timestamp() WHERE %1$s
      """),

  /** An operator requests cancellation of the leased job. */
  CANCELLATION_REQUESTED(
      Problem.CANCELLATION_REQUESTED,
      """
      SELECT 1 FROM durable.work WHERE %1$s FOR NO KEY UPDATE;
      SELECT 1 FROM durable.dispatch WHERE %1$s FOR UPDATE;
      UPDATE durable.dispatch SET cancel_requested_at = clock_timestamp(), revision = revision + 1
          WHERE %1$s
      """),

  /** Another worker claims the job after its lease expires. */
  RECLAIMED(
      Problem.CLAIM_LOST,
      """
      SELECT 1 FROM durable.dispatch WHERE %1$s FOR UPDATE;
      UPDATE durable.dispatch SET lease_generation = 2, revision = revision + 2,
          lease_owner = '00000000-0000-0000-0000-000000000002', leased_at = clock_timestamp(),
          lease_expires_at = clock_timestamp() + interval '1 minute' WHERE %1$s
      """),

  /** The worker records the job's success although the executor has left a transaction open. */
  COMPLETED(
      Problem.WORK_TERMINAL,
      """
      SELECT 1 FROM durable.dispatch WHERE %1$s FOR UPDATE;
      DELETE FROM durable.dispatch WHERE %1$s;
      UPDATE durable.permit SET state = 'applied', ended_at = clock_timestamp() WHERE %1$s
      """);

  private final Problem refusal;
  private final String sql;

  Transition(Problem refusal, String sql) {
    this.refusal = refusal;
    this.sql = sql;
  }

  /** Returns the refusal that a later handoff gets. */
  Problem refusal() {
    return refusal;
  }

  /** Opens a session with the database role that performs this transition. */
  CallerSession session(DurableDatabase database) throws SQLException {
    return CallerSession.open(
        this == RECLAIMED || this == COMPLETED ? database.runtime() : database.operator());
  }

  /** Performs the transition without committing. */
  void perform(CallerSession session, RunningJob work) throws SQLException {
    session.execute(
        "SELECT set_config('durable.scopes', '"
            + work.scopes()
            + "', true); SELECT pg_advisory_xact_lock_shared(durable.epoch_lock_key()); "
            + sql.formatted(work.key(), work.scopeKey()));
  }
}
