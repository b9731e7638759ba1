package dev.handofffence.internal.sql;

import java.sql.SQLException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Finds the sessions that held an advisory lock when the SQL function {@code
 * durable.lock_exclusively} timed out waiting for that lock. The function lists their process IDs
 * in its error, because the sessions may be gone by the time of a later query.
 */
public final class BlockingBackends {

  private static final Pattern PID = Pattern.compile("\\d+");

  private BlockingBackends() {}

  /** Returns the process IDs, or an empty list if the error has none. */
  public static List<Integer> namedIn(SQLException failure) {
    ServerErrorMessage message =
        failure instanceof PSQLException e ? e.getServerErrorMessage() : null;
    String detail = message == null ? null : message.getDetail();
    if (detail == null) {
      return List.of();
    }
    return PID.matcher(detail).results().map(MatchResult::group).map(Integer::valueOf).toList();
  }
}
