package dev.handofffence.benchmarks.fence;

import dev.handofffence.internal.store.Fingerprint;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** Rows as the library leaves them, of Works that have ended or wait. */
final class FenceSeed {

  /** IDs in enqueue order, older than any that the library makes now. */
  private static final String ID = "('01900000-0000-7000-8000-' || lpad(to_hex(n), 12, '0'))::uuid";

  private static final String TENANTS = "'tenant-' || n % {scopes}";

  /** No other thread accepts for this one. */
  private static final String CROWD = "'crowd'";

  private static final String EPOCH = "(SELECT epoch_no FROM durable.store)";
  private static final String ROWS = " FROM generate_series({from}, {to}) AS n";

  /** It says no time at which it was made. */
  private static final String PAYLOAD = "0".repeat(100);

  /** A worker runs no Work whose payload is not the one that was accepted. */
  private static final String FINGERPRINT =
      HexFormat.of()
          .formatHex(Fingerprint.of("bench-job", "text", PAYLOAD.getBytes(StandardCharsets.UTF_8)));

  static final List<String> FINISHED =
      Stream.concat(
              accepted(TENANTS),
              Stream.of(
                  """
                  INSERT INTO durable.permit (scope_key, work_id, lease_generation, attempt, lease_owner, epoch_no,
                    state, granted_at, settled_at, result)
                  SELECT durable.scope_key(%s), %s, 1, 1, '00000000-0000-4000-8000-000000000001', %s, 'applied',
                    now(), now(), 'done'
                  """
                          .formatted(TENANTS, ID, EPOCH)
                      + ROWS))
          .toList();

  static final List<String> PENDING = pending(TENANTS);

  static final List<String> PENDING_OF_ONE = pending(CROWD);

  private FenceSeed() {}

  private static List<String> pending(String scope) {
    return Stream.concat(
            accepted(scope),
            Stream.of(
                """
                INSERT INTO durable.dispatch (scope_key, work_id, contract_key, epoch_no, due_at)
                SELECT durable.scope_key(%s), %s, 1, %s, now() - interval '1 day' + n * interval '1 ms'
                """
                        .formatted(scope, ID, EPOCH)
                    + ROWS))
        .toList();
  }

  private static Stream<String> accepted(String scope) {
    return Stream.of(
        """
        INSERT INTO durable.contract (contract_key, name, version, payload_format, result_format, provider_safety,
          max_attempts, retry_initial, retry_maximum, lease_duration, attempt_timeout)
        VALUES (1, 'bench-job', '1', 'text', 'text', 'idempotent', 10, '1 s', '1 min', '30 s', '1 h')
        ON CONFLICT DO NOTHING
        """,
        "INSERT INTO durable.scope (scope_key, scope_id) SELECT durable.scope_key(name), name FROM"
            + " (SELECT DISTINCT "
            + scope
            + " AS name"
            + ROWS
            + ") AS names ON CONFLICT DO NOTHING",
        """
        INSERT INTO durable.work (scope_key, work_id, contract_key, contract_name, idempotency_key, fingerprint, payload,
          enqueued_at)
        SELECT durable.scope_key(%s), %s, 1, 'bench-job', gen_random_uuid()::text,
          decode('%s', 'hex'), convert_to('%s', 'UTF8'), now() - interval '1 day'
        """
                .formatted(scope, ID, FINGERPRINT, PAYLOAD)
            + ROWS);
  }
}
