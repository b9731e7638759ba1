package dev.handofffence.benchmarks.jmh;

import dev.handofffence.benchmarks.server.Database;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The sequence of a handoff as it is written by hand for a program that has one connection and
 * needs nothing else: the same locks, the same guards, two round trips, statements prepared once.
 */
final class HandWrittenFence implements AutoCloseable {

  private static final String USABLE =
      "current_setting('transaction_isolation') = 'read committed'"
          + " AND current_setting('transaction_read_only') = 'off'";

  private static final String IS_USABLE =
      "store_id = :store AND active_epoch = :epoch AND schema_version >= 1 AND min_writer_version <= 1"
          + " AND min_reader_version <= min_writer_version AND min_writer_version <= schema_version";

  private static final String SESSION =
      """
      SELECT coalesce(current_setting('durable.scopes', true), ''),
        coalesce(current_setting('durable.handoff', true), ''), current_user, session_user,
        current_setting('search_path'), current_setting('transaction_isolation'),
        current_setting('transaction_read_only'), current_setting('synchronous_commit'),
        pg_current_xact_id()::text::bigint,
        CASE WHEN %s THEN pg_advisory_xact_lock_shared(7521414230330205697) END IS NOT NULL,
        set_config('durable.scopes', :scopes, true), set_config('durable.handoff', '', true),
        '0' IN (current_setting('lock_timeout'), current_setting('statement_timeout'),
          current_setting('idle_in_transaction_session_timeout'))
      """
          .formatted(USABLE);

  private static final String STORE =
      """
      SELECT store_id, active_epoch, schema_version, min_reader_version, min_writer_version,
        CASE WHEN %1$s THEN pg_advisory_xact_lock_shared(:scope) END IS NOT NULL,
        CASE WHEN %1$s THEN set_config('durable.handoff', epoch_no::text, true) END
      FROM durable.store WHERE %2$s
      """
          .formatted(IS_USABLE, USABLE);

  /** One row when every fact holds, else none. */
  private static final String ROWS =
      """
      SELECT d.lease_expires_at
      FROM (SELECT disabled_at FROM durable.scope
            WHERE scope_key = :scope AND current_setting('durable.handoff') <> '') AS s,
        LATERAL (SELECT work_id, final_state FROM durable.work
            WHERE scope_key = :scope AND work_id = CASE WHEN s.disabled_at IS NULL THEN :work END
            FOR NO KEY UPDATE) AS w,
        LATERAL (SELECT state = 'leased' AND lease_generation = :lease AND lease_owner = :owner
              AND epoch_no::text = current_setting('durable.handoff') AS is_ours,
              cancel_requested_at, lease_expires_at, deadline_at
            FROM durable.dispatch
            WHERE scope_key = :scope AND work_id = CASE WHEN w.final_state IS NULL THEN w.work_id END
            FOR KEY SHARE) AS d,
        LATERAL (SELECT state FROM durable.permit
            WHERE scope_key = :scope AND work_id = CASE WHEN d.is_ours THEN :work END
              AND lease_generation = :lease
            FOR NO KEY UPDATE) AS p
      WHERE p.state = 'admitted' AND d.cancel_requested_at IS NULL
        AND d.lease_expires_at > clock_timestamp()
        AND (d.deadline_at IS NULL OR d.deadline_at > clock_timestamp())
      """;

  private static final String MARK =
      """
      WITH recorded AS (INSERT INTO durable.handoff (scope_key, work_id, lease_generation, handoff_id)
        VALUES (:scope, :work, :lease, hashtextextended(:mark, 0)))
      SELECT set_config('durable.handoff', :mark, true)
      """;

  private static final String ENTER =
      String.join(
          ";\n", "SAVEPOINT durable_op", SESSION, STORE, ROWS, "SAVEPOINT durable_cb", MARK);

  private static final String EXIT =
      """
      SAVEPOINT durable_check;
      SELECT 1 / CASE WHEN (SELECT lease_expires_at > clock_timestamp()
              AND (deadline_at IS NULL OR deadline_at > clock_timestamp())
            FROM durable.dispatch WHERE scope_key = :scope AND work_id = :work)
          AND current_setting('durable.scopes') = :scopes AND current_setting('durable.handoff') = :mark
          AND %s THEN 1 ELSE 0 END,
        set_config('durable.scopes', :priorScopes, :priorScopes <> ''),
        set_config('durable.handoff', :priorMark, true);
      RELEASE SAVEPOINT durable_cb;
      RELEASE SAVEPOINT durable_op\
      """
          .formatted(USABLE);

  private final PreparedStatement enter;
  private final PreparedStatement leave;
  private final NamedParameters entry = NamedParameters.of(ENTER);
  private final NamedParameters exit = NamedParameters.of(EXIT);
  private final Map<String, Object> binds;

  private HandWrittenFence(Connection connection, ClaimValues claim) throws SQLException {
    this.enter = connection.prepareStatement(entry.sql());
    this.leave = connection.prepareStatement(exit.sql());
    this.binds = new HashMap<>(claim.byName());
    binds.put("priorScopes", "");
    binds.put("priorMark", "");
  }

  /** Prepares the statements for the claim of a job that is permitted. */
  static HandWrittenFence of(Connection connection, Database superuser, UUID workId)
      throws SQLException {
    return new HandWrittenFence(connection, ClaimValues.read(superuser, workId));
  }

  /** Hands off without a callback; true when every fact holds. */
  boolean execute() throws SQLException {
    binds.put("mark", UUID.randomUUID().toString());
    List<Integer> rows = walk(enter, entry.values(binds));
    boolean holds = rows.stream().allMatch(count -> count == 1);
    return holds && walk(leave, exit.values(binds)).size() == 1;
  }

  /** Executes and reads every column of every row; returns the number of rows of each result. */
  private static List<Integer> walk(PreparedStatement statement, List<Object> binds)
      throws SQLException {
    for (int i = 0; i < binds.size(); i++) {
      statement.setObject(i + 1, binds.get(i));
    }
    List<Integer> counts = new ArrayList<>();
    boolean rows = statement.execute();
    while (rows || statement.getUpdateCount() != -1) {
      if (rows) {
        counts.add(read(statement.getResultSet()));
      }
      rows = statement.getMoreResults();
    }
    return counts;
  }

  private static int read(ResultSet rows) throws SQLException {
    int columns = rows.getMetaData().getColumnCount();
    int count = 0;
    while (rows.next()) {
      for (int column = 1; column <= columns; column++) {
        rows.getObject(column);
      }
      count++;
    }
    return count;
  }

  @Override
  public void close() throws SQLException {
    enter.close();
    leave.close();
  }
}
