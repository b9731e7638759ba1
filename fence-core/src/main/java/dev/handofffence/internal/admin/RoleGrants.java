package dev.handofffence.internal.admin;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Runs the grant script. */
public final class RoleGrants {

  private static final String OPERATION = "Granting the roles (nothing was changed)";

  private RoleGrants() {}

  public static void grant(DataSource owner, RoleNames roles) {
    OwnerConnection.with(
        owner,
        OPERATION,
        connection -> {
          run(connection, roles);
          return roles;
        });
  }

  /** Most refusals are the script's own, and say which role is wrong. */
  private static void run(Connection connection, RoleNames roles) throws SQLException {
    try {
      new RoundTrip().add(GrantSql.script(), GrantSql.bind(roles)).send(connection, null);
    } catch (SQLException e) {
      if (OwnerConnection.isNotGranted(e)) {
        throw e;
      }
      throw SqlFailure.ofScript(OPERATION, e);
    }
  }
}
