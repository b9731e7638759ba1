package dev.handofffence.schema;

import dev.handofffence.fixture.DurableDatabase;
import java.util.List;

/** One row in every table that belongs to a scope. */
final class ScopedRows {

  private ScopedRows() {}

  /** Returns the tables that have a scope_key, from the catalog. */
  static List<String> tables(DurableDatabase database) {
    return database
        .queryValue(
            """
                SELECT string_agg(c.relname, chr(10) ORDER BY c.relname)
                FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
                WHERE c.relnamespace = 'durable'::regnamespace AND c.relkind IN ('r', 'p')
                  AND a.attname = 'scope_key'
                """)
        .lines()
        .toList();
  }

  /** Inserts as the superuser. */
  static void insert(DurableDatabase database, String scope) {
    database.execute(
        """
        INSERT INTO durable.scope (scope_key, scope_id) VALUES (durable.scope_key('%1$s'), '%1$s');
        INSERT INTO durable.work (scope_key, work_id, contract_key, fingerprint, contract_name, idempotency_key)
            VALUES (durable.scope_key('%1$s'), gen_random_uuid(), 1, 'x', 'c', 'k');
        INSERT INTO durable.dispatch (scope_key, work_id, contract_key, epoch_no, due_at)
            SELECT scope_key, work_id, 1, 1, now() FROM durable.work WHERE scope_key = durable.scope_key('%1$s');
        INSERT INTO durable.permit (scope_key, work_id, lease_generation, attempt, epoch_no, granted_at)
            SELECT scope_key, work_id, 1, 1, 1, now() FROM durable.work WHERE scope_key = durable.scope_key('%1$s');
        INSERT INTO durable.work_event (scope_key, work_id, lease_generation, event)
            SELECT scope_key, work_id, 1, 'suspended' FROM durable.work WHERE scope_key = durable.scope_key('%1$s');
        INSERT INTO durable.completion_event (scope_key, contract_key, revision, work_id)
            SELECT scope_key, 1, 1, work_id FROM durable.work WHERE scope_key = durable.scope_key('%1$s');
        INSERT INTO durable.operator_command (scope_key, command_id, fingerprint, kind, actor, reason, affected)
            VALUES (durable.scope_key('%1$s'), 'c', sha256('x'), 'cancel', 'a', 'r', 1)
        """
            .formatted(scope));
  }

  /** Returns a text that changes with any row of the table, seen by the superuser. */
  static String contents(DurableDatabase database, String table) {
    return database.queryValue(
        "SELECT string_agg(t::text, ' ' ORDER BY t::text) FROM durable." + table + " t");
  }

  static String oneAsJson(DurableDatabase database, String table, String scope) {
    return database.queryValue(
        "SELECT row_to_json(t) FROM durable.%s t WHERE scope_key = durable.scope_key('%s') LIMIT 1"
            .formatted(table, scope));
  }
}
