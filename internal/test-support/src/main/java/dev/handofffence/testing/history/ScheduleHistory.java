package dev.handofffence.testing.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/**
 * Checks the jobs of interval schedules against their planned times. Uses none of the scheduler's
 * code.
 *
 * @param superuser a data source that bypasses row-level security
 */
public record ScheduleHistory(DataSource superuser) {
  /**
   * Returns the schedules with a run that was early, repeated, or neither enqueued nor counted as
   * skipped. Their timing must not have changed.
   */
  public List<String> violations() throws SQLException {
    String query =
        """
        SELECT s.name
        FROM durable.schedule s,
             LATERAL (SELECT count(*) AS jobs, count(DISTINCT planned) AS times, min(planned) AS first, max(planned) AS last,
                             bool_or(w.enqueued_at + s.clock_offset < planned) AS early
                      FROM durable.work w, CAST(w.headers[array_position(w.headers, 'fence.planned-time') + 1] AS timestamptz) AS planned
                      WHERE w.scope_key = s.scope_key AND starts_with(w.idempotency_key, s.name || '@')) r
        WHERE early OR jobs <> times OR last >= s.next_at
           OR CASE WHEN s.zone = '' THEN first + (jobs + s.skipped_runs) * s.expression::interval < s.next_at END
        """;
    List<String> names = new ArrayList<>();
    try (Connection connection = superuser.getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery(query)) {
      while (rows.next()) {
        names.add(rows.getString(1));
      }
    }
    return names;
  }
}
