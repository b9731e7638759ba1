package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Completion;
import dev.handofffence.testing.history.Fact.Contract;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.EmptyLookup.Answer;
import dev.handofffence.testing.history.Fact.EpochActivated;
import dev.handofffence.testing.history.Fact.Event;
import dev.handofffence.testing.history.Fact.Finished;
import dev.handofffence.testing.history.Fact.Handoff;
import dev.handofffence.testing.history.Fact.Lease;
import dev.handofffence.testing.history.Fact.Permit;
import dev.handofffence.testing.history.Fact.ScopeDisabled;
import dev.handofffence.testing.history.Fact.Work;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Converts database rows to {@linkplain Fact facts} for {@link HistoryChecker}. A fact is a
 * timestamped observation about a job or the store. This class reads the {@code durable} schema and
 * the test application's ledger in the {@code app} schema. The connection must be a superuser's, so
 * that row-level security hides nothing.
 */
final class StoreReader {

  /** Selects the contracts, with all durations in microseconds. */
  private static final String CONTRACTS =
      """
      SELECT contract_key, provider_safety, max_attempts, retry_jitter,
             name IN (SELECT contract_name FROM durable.callback WHERE declared_at IS NOT NULL) AS has_callback,
             extract(epoch FROM retry_initial) * 1000000 AS retry_initial,
             extract(epoch FROM retry_maximum) * 1000000 AS retry_maximum,
             extract(epoch FROM idempotency_window) * 1000000 AS idempotency_window,
             extract(epoch FROM lease_duration) * 1000000 AS lease_duration,
             extract(epoch FROM attempt_timeout) * 1000000 AS attempt_timeout
      FROM durable.contract
      """;

  /**
   * Selects the permits. The column {@code oldest_epoch} is the permit's epoch or its worker's
   * epoch, whichever is older. If a worker keeps claiming jobs after a rotation, this column shows
   * the replaced epoch even if the permits store the new one.
   */
  private static final String PERMITS =
      """
      SELECT p.*, least(p.epoch_no, e.epoch_no, (SELECT epoch_no FROM durable.store)) AS oldest_epoch
      FROM durable.permit p
      LEFT JOIN durable.worker w ON w.worker_id = p.lease_owner
      LEFT JOIN durable.epoch e ON e.epoch = w.epoch
      """;

  private static final String HANDOFFS =
      "SELECT work_id, worker_id, attempt, committed_at FROM app.handoff";

  /**
   * Selects the permits of lost leases. The column {@code recovered_as} is the permit's state right
   * after the lease was recovered. Evidence may have changed the state since.
   */
  private static final String RECOVERIES =
      """
      SELECT *, CASE report WHEN 'not_sent' THEN 'no_effect' ELSE 'unknown' END AS recovered_as FROM durable.permit
      WHERE code IN ('lease_expired', 'lease_expired_before_handoff')
      """;

  /** Selects the reports about a request. An operator's findings are read as events instead. */
  private static final String EVIDENCE =
      """
      SELECT * FROM durable.outcome
      WHERE kind IN ('applied', 'rejected', 'accepted', 'ambiguous') AND source <> 'operator'
      """;

  /**
   * Joins each job to the pauses that apply to it. In a pause, 0 and the empty string are
   * wildcards.
   */
  private static final String PAUSES =
      """
      SELECT w.work_id, p.paused_at
      FROM durable.work w
      LEFT JOIN durable.provider_contract c USING (contract_name)
      JOIN durable.pause p ON p.scope_key IN (0, w.scope_key) AND p.provider IN ('', c.provider) AND p.contract_name IN ('', w.contract_name)
      """;

  /**
   * Calculates how much of each provider limit was in use when each permit was granted. The query
   * counts permits instead of trusting the library's own counters.
   *
   * <p>A permit adds 1 to a running total when it is granted. For a concurrency limit, the permit
   * subtracts 1 when it is settled. For a rate limit, it subtracts 1 once the limit's period has
   * passed since the grant. The permit of a job whose payload the worker could not read, as during
   * a deployment, does not count toward a rate (protocol section 4).
   */
  private static final String USAGE =
      """
      SELECT * FROM (
          SELECT p.work_id, l.kind, l.per_scope, l.allowed, e.*,
                 sum(e.step) OVER (PARTITION BY d.provider, p.epoch_no, l.kind, CASE WHEN l.per_scope THEN p.scope_key END ORDER BY e.at) AS used
          FROM durable.permit p
          JOIN durable.work USING (scope_key, work_id)
          JOIN durable.provider_contract USING (contract_name)
          JOIN durable.provider d USING (provider),
          LATERAL (VALUES ('concurrency', false, d.concurrency, p.ended_at), ('concurrency', true, d.scope_concurrency, p.ended_at),
                          ('rate', false, d.rate, p.granted_at + d.period), ('rate', true, d.scope_rate, p.granted_at + d.scope_period))
              l (kind, per_scope, allowed, until),
          LATERAL (VALUES (p.granted_at, 1), (l.until, -1)) e (at, step)
          WHERE l.allowed > 0 AND p.lease_owner IS NOT NULL
            AND (l.kind = 'rate' AND p.code IN ('payload_undecodable', 'payload_hash_mismatch')) IS NOT TRUE) usage
      WHERE step = 1
      """;

  /**
   * Selects the jobs that schedules have enqueued.
   *
   * <p>The column {@code expected_next_at} is the first planned time plus one interval for each
   * enqueued or skipped run. If the schedule's {@code next_at} is later than that, a run is
   * missing. The expected time can be calculated only for interval schedules, which the query
   * recognizes by their empty time zone. The calculation omits the runs of earlier timings.
   */
  private static final String RUNS =
      """
      SELECT w.work_id, w.enqueued_at + s.clock_offset AS at, planned, s.next_at,
             count(*) OVER (PARTITION BY s.scope_key, s.name, planned) AS copies,
             CASE WHEN s.zone = '' AND planned > s.changed_at
                    THEN min(planned) OVER runs + (count(*) OVER runs + s.skipped_runs) * s.expression::interval
                  ELSE s.next_at END AS expected_next_at
      FROM durable.schedule s
      JOIN durable.work w ON w.scope_key = s.scope_key AND starts_with(w.idempotency_key, s.name || '@'),
      CAST(w.headers[array_position(w.headers, 'fence.planned-time') + 1] AS timestamptz) planned
      WINDOW runs AS (PARTITION BY s.scope_key, s.name, planned > s.changed_at)
      """;

  private static final String EMPTY_LOOKUPS =
      """
      SELECT *, CASE WHEN source = 'operator' OR kind IN ('rejected', 'reversed') THEN 'DECISION'
                     WHEN kind = 'not_found' THEN 'NOT_FOUND' ELSE 'RULED_OUT' END AS answer
      FROM durable.outcome
      WHERE kind IN ('not_found', 'ruled_out', 'rejected') AND reference IS NULL AND source IN ('reconciler', 'operator')
         OR kind = 'reversed'
      """;

  /** Selects the claims that may have sent. A late report replaces the one in the permit. */
  private static final String REQUESTS =
      """
      SELECT p.*, last.kind <> 'ambiguous' AS is_answered
      FROM durable.permit p,
      LATERAL (SELECT coalesce((SELECT o.kind FROM durable.outcome o
                                WHERE (o.scope_key, o.work_id, o.lease_generation) = (p.scope_key, p.work_id, p.lease_generation)
                                  AND o.source = 'worker'
                                ORDER BY o.entry DESC LIMIT 1), p.report)) last (kind)
      WHERE last.kind <> 'not_sent'
      """;

  private static final String COUNTED_SUCCESSES =
      """
      SELECT s.*
      FROM (SELECT scope_key, work_id, recorded_at, reference, source = 'operator' AS is_by_operator FROM durable.outcome WHERE kind = 'applied'
            UNION ALL
            SELECT scope_key, work_id, ended_at, reference, false FROM durable.permit WHERE report = 'applied') s
      JOIN durable.work w USING (scope_key, work_id)
      LEFT JOIN durable.dispatch d USING (scope_key, work_id)
      WHERE coalesce(d.effect, w.effect, 'yes') = 'yes'
      """;

  private final Connection superuser;
  private final BiConsumer<@Nullable UUID, Fact> facts;
  private final Map<Long, Contract> contracts = new HashMap<>();

  /**
   * Creates a reader that passes each fact to {@code facts}, together with its job ID. The ID is
   * null for a fact about the whole store.
   */
  StoreReader(Connection superuser, BiConsumer<@Nullable UUID, Fact> facts) {
    this.superuser = superuser;
    this.facts = facts;
  }

  @FunctionalInterface
  private interface RowReader {
    void read(ResultSet row) throws SQLException;
  }

  void read() throws SQLException {
    forEachRow("SELECT epoch_no, activated_at FROM durable.epoch", this::epoch);
    forEachRow(CONTRACTS, row -> contracts.put(row.getLong("contract_key"), contract(row)));
    forEachRow("SELECT * FROM durable.work JOIN durable.scope USING (scope_key)", this::work);
    forEachRow("SELECT * FROM durable.dispatch", row -> add(row, dispatch(row)));
    forEachRow(PERMITS, row -> add(row, permit(row)));
    forEachRow(
        "SELECT * FROM durable.dispatch WHERE enqueue_failover_no IS NOT NULL",
        row -> add(row, new Fact.AwaitsReview(time(row, "due_at"))));
    forEachRow(
        "SELECT * FROM durable.permit WHERE provider_safety IS NOT NULL",
        row -> add(row, declared(row)));
    forEachRow("SELECT * FROM durable.work_event", row -> add(row, event(row)));
    forEachRow(EVIDENCE, row -> add(row, evidence(row)));
    forEachRow(
        "SELECT * FROM durable.permit WHERE report = 'accepted'",
        row -> add(row, new Fact.Pending(time(row, "ended_at"))));
    forEachRow(
        """
        SELECT h.*, EXISTS (SELECT FROM durable.handoff f
                            WHERE (f.scope_key, f.work_id, f.lease_generation) = (h.scope_key, h.work_id, h.lease_generation)
                              AND f.file_id IS NOT NULL) AS is_in_file
        FROM durable.handoff h WHERE h.awaits_file
        """,
        row ->
            add(
                row,
                new Fact.MemberRecord(
                    time(row, "recorded_at"),
                    row.getInt("lease_generation"),
                    row.getBoolean("is_in_file"))));
    forEachRow(
        "SELECT * FROM durable.handoff WHERE NOT awaits_file",
        row ->
            add(
                row,
                new Fact.HandoffRecord(time(row, "recorded_at"), row.getInt("lease_generation"))));
    forEachRow(
        EMPTY_LOOKUPS,
        row ->
            add(
                row,
                new Fact.EmptyLookup(
                    time(row, "recorded_at"), Answer.valueOf(row.getString("answer")))));
    forEachRow(
        REQUESTS,
        row ->
            add(
                row,
                new Fact.Request(
                    time(row, "granted_at"),
                    row.getInt("lease_generation"),
                    row.getBoolean("is_answered"))));
    forEachRow(
        "SELECT * FROM durable.outcome WHERE kind = 'reversed'",
        row -> add(row, new Fact.Reversal(time(row, "recorded_at"), row.getString("reference"))));
    forEachRow(
        COUNTED_SUCCESSES,
        row ->
            add(
                row,
                new Fact.CountedSuccess(
                    time(row, "recorded_at"),
                    row.getString("reference"),
                    row.getBoolean("is_by_operator"))));
    forEachRow(RECOVERIES, row -> add(row, recovered(row)));
    forEachRow(
        "SELECT * FROM durable.failover WHERE NOT sends_intact",
        row ->
            facts.accept(
                null,
                new Fact.Failover(time(row, "detected_at"), timeOrNull(row, "acknowledged_at"))));
    forEachRow(PAUSES, row -> add(row, new Fact.Paused(time(row, "paused_at"))));
    forEachRow(USAGE, row -> add(row, usage(row)));
    forEachRow(RUNS, row -> add(row, run(row)));
  }

  void readLedger() throws SQLException {
    forEachRow(HANDOFFS, row -> add(row, handoff(row)));
    forEachRow("SELECT * FROM app.completion", row -> add(row, completion(row)));
  }

  private void forEachRow(String query, RowReader reader) throws SQLException {
    try (var statement = superuser.createStatement();
        var rows = statement.executeQuery(query)) {
      while (rows.next()) {
        reader.read(rows);
      }
    }
  }

  private void add(ResultSet row, Fact fact) throws SQLException {
    facts.accept(row.getObject("work_id", UUID.class), fact);
  }

  private void epoch(ResultSet row) throws SQLException {
    facts.accept(null, new EpochActivated(time(row, "activated_at"), row.getInt("epoch_no")));
  }

  private static Contract contract(ResultSet row) throws SQLException {
    return new Contract(
        row.getString("provider_safety"),
        row.getInt("max_attempts"),
        micros(row.getLong("retry_initial")),
        micros(row.getLong("retry_maximum")),
        row.getDouble("retry_jitter"),
        row.getObject("idempotency_window") == null
            ? null
            : micros(row.getLong("idempotency_window")),
        micros(row.getLong("lease_duration")),
        micros(row.getLong("attempt_timeout")),
        row.getBoolean("has_callback"));
  }

  private void work(ResultSet row) throws SQLException {
    Contract contract =
        Objects.requireNonNull(contracts.get(row.getLong("contract_key")), "a contract");
    add(row, new Work(time(row, "enqueued_at"), contract, row.getObject("payload") == null));
    String finalState = row.getString("final_state");
    if (finalState != null && !finalState.equals("succeeded")) {
      add(row, new Finished(time(row, "finished_at"), finalState));
    }
    if (row.getBoolean("rejected")) {
      add(row, new Fact.Rejected(time(row, "finished_at")));
    }
    Instant disabledAt = timeOrNull(row, "disabled_at");
    if (disabledAt != null) {
      add(row, new ScopeDisabled(disabledAt));
    }
  }

  private static Dispatch dispatch(ResultSet row) throws SQLException {
    return new Dispatch(
        time(row, "due_at"),
        row.getString("state"),
        row.getInt("lease_generation"),
        !row.getString("effect").equals("no"),
        timeOrNull(row, "deadline_at"),
        lease(row));
  }

  private static @Nullable Lease lease(ResultSet row) throws SQLException {
    UUID owner = row.getObject("lease_owner", UUID.class);
    Instant from = timeOrNull(row, "leased_at");
    Instant until = timeOrNull(row, "lease_expires_at");
    return from == null || until == null ? null : new Lease(owner, from, until);
  }

  private static Permit permit(ResultSet row) throws SQLException {
    return new Permit(
        time(row, "granted_at"),
        row.getInt("lease_generation"),
        row.getInt("attempt"),
        row.getInt("oldest_epoch"),
        row.getObject("lease_owner", UUID.class),
        row.getString("state"),
        timeOrNull(
            row,
            row.getObject("resolved_at") == null || row.getString("state").equals("unknown")
                ? "ended_at"
                : "resolved_at"));
  }

  private static Fact declared(ResultSet row) throws SQLException {
    Instant windowStart = timeOrNull(row, "window_start");
    return new Fact.Declared(
        time(row, "granted_at"),
        row.getInt("lease_generation"),
        row.getString("provider_safety"),
        windowStart == null ? null : Duration.between(windowStart, time(row, "window_end")));
  }

  private static Event event(ResultSet row) throws SQLException {
    return new Event(
        time(row, "recorded_at"),
        row.getString("event"),
        row.getInt("lease_generation"),
        row.getString("actor"),
        row.getString("code"));
  }

  private static Fact evidence(ResultSet row) throws SQLException {
    return new Fact.Evidence(
        time(row, "recorded_at"),
        row.getString("kind"),
        Math.max(0, row.getInt("lease_generation")),
        row.getString("reference"));
  }

  private static Fact recovered(ResultSet row) throws SQLException {
    return new Fact.Recovered(
        time(row, "ended_at"),
        row.getInt("lease_generation"),
        time(row, "granted_at"),
        row.getString("recovered_as"));
  }

  private static Fact usage(ResultSet row) throws SQLException {
    return new Fact.Usage(
        time(row, "at"),
        row.getString("kind"),
        row.getBoolean("per_scope"),
        row.getInt("used"),
        row.getInt("allowed"));
  }

  private static Fact run(ResultSet row) throws SQLException {
    return new Fact.Run(
        time(row, "at"),
        time(row, "planned"),
        row.getInt("copies"),
        time(row, "next_at"),
        time(row, "expected_next_at"));
  }

  private static Handoff handoff(ResultSet row) throws SQLException {
    return new Handoff(
        time(row, "committed_at"), row.getObject("worker_id", UUID.class), row.getInt("attempt"));
  }

  private static Completion completion(ResultSet row) throws SQLException {
    return new Completion(
        time(row, "completed_at"), row.getString("state"), row.getString("effect"));
  }

  private static Instant time(ResultSet row, String column) throws SQLException {
    return Objects.requireNonNull(timeOrNull(row, column), column);
  }

  private static @Nullable Instant timeOrNull(ResultSet row, String column) throws SQLException {
    OffsetDateTime time = row.getObject(column, OffsetDateTime.class);
    return time == null ? null : time.toInstant();
  }

  private static Duration micros(long count) {
    return Duration.of(count, ChronoUnit.MICROS);
  }
}
