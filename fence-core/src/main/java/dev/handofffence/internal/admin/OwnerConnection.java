package dev.handofffence.internal.admin;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Runs an operation that requires the owner role, and explains this if permission is denied. */
final class OwnerConnection {

  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  private OwnerConnection() {}

  static boolean isPermissionDenied(SQLException failure) {
    return INSUFFICIENT_PRIVILEGE.equals(failure.getSQLState());
  }

  static <T> T with(DataSource owner, String operation, SqlFunction<T> action) {
    return AutocommitConnection.with(
        owner,
        operation,
        connection -> {
          try {
            return action.apply(connection);
          } catch (SQLException e) {
            if (isPermissionDenied(e)) {
              throw SqlFailure.ofNonOwner(operation, e);
            }
            throw e;
          }
        });
  }

  /** Like {@link #with}, but reports the error message of a deployment script. */
  static void runScript(DataSource owner, String operation, SqlFunction<?> script) {
    with(
        owner,
        operation,
        connection -> {
          try {
            return script.apply(connection);
          } catch (SQLException e) {
            if (isPermissionDenied(e)) {
              throw e;
            }
            throw SqlFailure.ofScript(operation, e);
          }
        });
  }
}
