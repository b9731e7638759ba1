package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import javax.sql.DataSource;

/**
 * What one batch of each phase of retention has removed, and how many statements the server ran for
 * it, including those inside functions.
 */
public record PurgeCost(int jobs, int keys, int statements) {

  /**
   * Purges up to 1,000 jobs of a contract that finished more than a week ago, and then their keys.
   * The {@code auto_explain} module sends a warning for each statement.
   *
   * @param superuser a data source without a pool, because the session keeps that setting
   */
  public static PurgeCost measure(DataSource superuser, String contract) throws SQLException {
    try (Connection connection = superuser.getConnection();
        Statement setup = connection.createStatement();
        PreparedStatement purge =
            connection.prepareStatement(
                """
                SELECT (durable.remove_finished_work(604800, c.name, c.start, 1000)).removed,
                       (durable.remove_expired_keys(604800, c.name, c.start, 1000)).removed
                FROM (SELECT ?::text, durable.first_id_at('epoch')) AS c (name, start)
                """)) {
      setup.execute(
          """
          LOAD 'auto_explain'; SET auto_explain.log_level = warning; SET log_min_messages = error;
          SET auto_explain.log_nested_statements = on; SET auto_explain.log_min_duration = 0
          """);
      purge.setString(1, contract);
      try (ResultSet removed = purge.executeQuery()) {
        removed.next();
        int statements = 0;
        for (SQLWarning each = purge.getWarnings(); each != null; each = each.getNextWarning()) {
          statements++;
        }
        return new PurgeCost(removed.getInt(1), removed.getInt(2), statements);
      }
    }
  }
}
