package dev.handofffence.testing.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * Measures the peaks that provider limits restrict, from the permits of all jobs. Uses none of the
 * limiter's state.
 *
 * @param superuser a data source that bypasses row-level security
 * @param perScope whether to measure each scope separately
 */
public record FlowHistory(DataSource superuser, boolean perScope) {

  /** Returns the highest number of permits that were open at the same time. */
  public int maxConcurrency() throws SQLException {
    return peak("coalesce(settled_at, 'infinity')");
  }

  /** Returns the highest number of permits that were granted within one period. */
  public int maxPermitsPer(Duration period) throws SQLException {
    return peak("granted_at + interval '" + period + "'");
  }

  private int peak(String end) throws SQLException {
    String query =
        """
        SELECT max(level) FROM (
          SELECT sum(step) OVER (PARTITION BY CASE WHEN %s THEN scope_key END ORDER BY at) AS level
          FROM durable.permit, LATERAL (VALUES (granted_at, 1), (%s, -1)) AS event (at, step)) AS levels
        """
            .formatted(perScope, end);
    try (Connection connection = superuser.getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery(query)) {
      rows.next();
      return rows.getInt(1);
    }
  }
}
