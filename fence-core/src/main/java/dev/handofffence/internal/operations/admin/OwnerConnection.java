package dev.handofffence.internal.operations.admin;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.DataNodeSql;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Runs administrative operations as the schema owner. If permission is denied, the exception
 * explains how to connect as the owner. If one of the library's SQL scripts raises an error, the
 * exception includes that error's message.
 */
final class OwnerConnection {

  private OwnerConnection() {}

  static boolean isPermissionDenied(SQLException failure) {
    return FailureKind.of(failure) == FailureKind.NOT_GRANTED;
  }

  static <T> T with(DataSource owner, String operation, SqlFunction<T> action) {
    return AutocommitConnection.with(
        owner,
        operation,
        connection -> {
          try {
            return action.apply(connection);
          } catch (SQLException e) {
            // On a Citus data node, the store seems to be missing or inaccessible. In that case,
            // tell the user to connect to the coordinator instead.
            DataNodeSql.throwIfExplains(connection, e);
            throw isPermissionDenied(e)
                ? SqlFailure.ofNonOwner(operation, e)
                : SqlFailure.ofScript(operation, e);
          }
        });
  }
}
