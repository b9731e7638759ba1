package dev.handofffence.test;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jooq.DSLContext;

/**
 * The statements of {@link StoreTime}, which cover all scopes. They are plain SQL because the test
 * kit usually runs on the class path. From there, it cannot access the generated jOOQ types of a
 * library that is on the module path.
 */
final class StoreTimeSql {

  /**
   * A subquery of everything that a worker waits for, such as due times, deadlines and lease
   * expirations. {@code at} is the time of the event. {@code changes} is a version counter for
   * detecting whether a worker has processed the row.
   */
  private static final String EVENTS =
      """
      (select due_at as at, revision as changes from durable.dispatch where state = 'ready'
       union all select deadline_at, revision from durable.dispatch where state = 'ready'
       union all select repeat_until, revision from durable.dispatch where state = 'ready'
       union all select a.until, 0 from durable.provider_state s, durable.provider_allowance(s.provider, s.scope_key, false) a
       union all select lease_expires_at, revision from durable.dispatch where state = 'leased'
       union all select reconcile_at, revision from durable.dispatch where state = 'suspended'
       union all select due_at, extract(epoch from next_at)::bigint from durable.schedule
       union all select due_at, attempts from durable.completion_event) as event
      """;

  private StoreTimeSql() {}

  /**
   * Makes all scopes visible under row-level security, in case the transaction's database role is
   * not the schema owner.
   */
  static void showAllScopes(DSLContext tx) {
    setScopes(tx, allScopes(tx));
  }

  /**
   * Returns all scopes in the format of the {@code durable.scopes} setting, which lists the scope
   * keys that row-level security lets a transaction see.
   */
  static String allScopes(DSLContext tx) {
    return text(tx, "select coalesce(array_agg(scope_key)::text, '') from durable.all_scopes");
  }

  /** Returns whether the transaction's database role can list all scopes. */
  static boolean seesAllScopes(DSLContext tx) {
    return text(tx, "select has_table_privilege('durable.all_scopes', 'select')::text")
        .equals("true");
  }

  /** Returns the scopes that the transaction sees. */
  static String scopes(DSLContext tx) {
    return text(tx, "select coalesce(current_setting('durable.scopes', true), '')");
  }

  static void setScopes(DSLContext tx, String scopes) {
    tx.fetch("select set_config('durable.scopes', ?, true)", scopes);
  }

  private static String text(DSLContext tx, String query) {
    return tx.resultQuery(query).fetchSingleInto(String.class);
  }

  static List<StoreTime.JobKey> enqueued(DSLContext tx, String contract) {
    return tx.fetch(
            """
            select scope_id, idempotency_key
            from durable.work join durable.scope using (scope_key) join durable.contract using (contract_key)
            where name = ? order by work_id
            """,
            contract)
        .map(
            row ->
                new StoreTime.JobKey(
                    row.get("scope_id", String.class), row.get("idempotency_key", String.class)));
  }

  static void disableJitter(DSLContext owner) {
    owner.execute("update durable.contract set retry_jitter = 0 where retry_jitter <> 0");
  }

  /** Simulates the passing of time by moving stored timestamps into the past. */
  static void advance(DSLContext tx, Duration time) {
    showAllScopes(tx);
    long micros = TimeUnit.MICROSECONDS.convert(time);
    tx.execute(
        """
        update durable.schedule set due_at = due_at - passed, clock_offset = clock_offset + passed
        from (select ? * interval '1 microsecond') as time (passed)
        """,
        micros);
    tx.execute(
        """
        update durable.dispatch
        set due_at = due_at - passed, leased_at = leased_at - passed,
            lease_expires_at = lease_expires_at - passed, deadline_at = deadline_at - passed,
            not_before = not_before - passed, retry_until = retry_until - passed,
            repeat_until = repeat_until - passed, reconcile_at = reconcile_at - passed,
            cancel_requested_at = cancel_requested_at - passed
        from (select ? * interval '1 microsecond') as time (passed)
        """,
        micros);
    tx.execute(
        """
        update durable.provider_state
        set charged_at = charged_at - passed, held_until = held_until - passed,
            open_until = open_until - passed, switched_at = switched_at - passed
        from (select ? * interval '1 microsecond') as time (passed)
        """,
        micros);
    advanceEpochs(tx, micros);
    advancePendingOutcomes(tx, micros);
    tx.execute(
        """
        update durable.work
        set enqueued_at = enqueued_at - passed, finished_at = finished_at - passed,
            deadline_at = deadline_at - passed, not_before = not_before - passed
        from (select ? * interval '1 microsecond') as time (passed)
        """,
        micros);
    tx.execute(
        "update durable.server set switchover_until = switchover_until - ? * interval '1 microsecond'",
        micros);
    tx.execute(
        """
        update durable.failover set lost_after = lost_after - passed, detected_at = detected_at - passed
        from (select ? * interval '1 microsecond') as time (passed)
        """,
        micros);
    tx.execute(
        "update durable.completion_event set due_at = due_at - ? * interval '1 microsecond'",
        micros);
  }

  /**
   * Moves the activation times of the epochs into the past if there has been a rotation. A trigger
   * forbids updates of the {@code epoch} table, so the trigger is disabled and enabled again within
   * this transaction.
   */
  private static void advanceEpochs(DSLContext tx, long micros) {
    if (tx.fetch("select 1 from durable.epoch where epoch_no > 1").isEmpty()) {
      return;
    }
    tx.execute("alter table durable.epoch disable trigger epoch_immutable_trg");
    tx.execute(
        "update durable.epoch set activated_at = activated_at - ? * interval '1 microsecond'",
        micros);
    tx.execute("alter table durable.epoch enable trigger epoch_immutable_trg");
  }

  /**
   * Shifts some timestamps of the {@code outcome} table into the past. The table holds outcomes
   * from sources other than a job's current attempt, such as webhooks. A row is shifted if it
   * reports a pending operation and was recorded before its job finished. {@link #advance} then
   * shifts the job's finish time by the same amount, which preserves the order of the two
   * timestamps. This method must run first, because it reads the original finish times.
   *
   * <p>Other {@code outcome} rows are not shifted, because the library compares their timestamps
   * with those of permits and history entries, which are not shifted either.
   */
  private static void advancePendingOutcomes(DSLContext tx, long micros) {
    tx.execute(
        """
        update durable.outcome o set recorded_at = recorded_at - ? * interval '1 microsecond'
        from durable.work w
        where w.scope_key = o.scope_key and w.work_id = o.work_id
          and o.kind = 'pending' and o.recorded_at <= w.finished_at
        """,
        micros);
  }

  static Optional<Duration> nextEvent(DSLContext tx) {
    showAllScopes(tx);
    Long micros =
        tx.fetchSingle(
                "select ceil(extract(epoch from min(at) - clock_timestamp()) * 1e6)::bigint as micros from "
                    + EVENTS
                    + " where at > clock_timestamp()")
            .get("micros", Long.class);
    return Optional.ofNullable(micros)
        .map(left -> Duration.of(Math.max(0, left), ChronoUnit.MICROS));
  }

  static StoreTime.Due due(DSLContext tx) {
    showAllScopes(tx);
    return tx.fetchSingle(
            "select count(*) as events, coalesce(sum(changes), 0)::bigint as changes from "
                + EVENTS
                + " where at <= clock_timestamp()")
        .map(
            row ->
                new StoreTime.Due(row.get("events", long.class), row.get("changes", long.class)));
  }

  static void clear(DSLContext tx) {
    showAllScopes(tx);
    for (String table :
        List.of("schedule", "pause", "provider_state", "provider_contract", "provider")) {
      tx.execute("delete from durable." + table);
    }
    tx.execute("delete from durable.attempt_rollup");
    tx.execute("delete from durable.backlog_sample");
    tx.execute("delete from durable.dispatch");
    // Deleting dispatch rows can create completion events, so the events are deleted afterward.
    tx.execute("delete from durable.completion_event");
    tx.execute("delete from durable.handoff");
    tx.execute("delete from durable.permit");
    tx.execute("delete from durable.attempt_error");
    tx.execute("delete from durable.work_event");
    tx.execute("delete from durable.outcome");
    tx.execute("delete from durable.work");
  }
}
