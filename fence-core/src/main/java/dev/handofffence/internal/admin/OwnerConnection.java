package dev.handofffence.internal.admin;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import javax.sql.DataSource;

/** A connection of the owner role. One that is not is told so, and not to run the grants. */
final class OwnerConnection {

  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  private OwnerConnection() {}

  static boolean isNotGranted(SQLException failure) {
    return INSUFFICIENT_PRIVILEGE.equals(failure.getSQLState());
  }

  static <T> T with(DataSource owner, String operation, SqlFunction<T> use) {
    return AutocommitConnection.with(
        owner,
        operation,
        connection -> {
          try {
            return use.apply(connection);
          } catch (SQLException e) {
            if (isNotGranted(e)) {
              throw SqlFailure.ofNonOwner(operation, e);
            }
            throw e;
          }
        });
  }
}
