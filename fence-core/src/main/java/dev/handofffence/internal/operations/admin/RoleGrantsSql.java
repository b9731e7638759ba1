package dev.handofffence.internal.operations.admin;

import static org.jooq.impl.DSL.currentUser;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.jdbc.ServiceRolesSql;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.store.DatabaseRoles;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Runs {@code db/roles/grant-roles.sql}, passing the role names as transaction-local settings. */
final class RoleGrantsSql {
  private static final String OPERATION = "Granting the roles (no privileges were changed)";
  private static final Param<String> DISPATCHER = param("dispatcher", SQLDataType.VARCHAR);
  private static final Param<String> RUNTIME = param("runtime", SQLDataType.VARCHAR);
  private static final Param<String> OPERATOR = param("operator", SQLDataType.VARCHAR);
  private static final Param<String> RETENTION = param("retention", SQLDataType.VARCHAR);
  private static final Param<String> VIEWER = param("viewer", SQLDataType.VARCHAR);

  private static final Statement SET_ROLE_NAMES =
      Statement.of(
          select(
              SessionSettings.setLocally(
                  "durable.owner_role", currentUser().cast(SQLDataType.VARCHAR)),
              SessionSettings.setLocally("durable.dispatcher_role", DISPATCHER),
              SessionSettings.setLocally("durable.runtime_role", RUNTIME),
              SessionSettings.setLocally("durable.operator_role", OPERATOR),
              SessionSettings.setLocally("durable.retention_role", RETENTION),
              SessionSettings.setLocally("durable.viewer_role", VIEWER)));

  private RoleGrantsSql() {}

  /**
   * Returns the service roles of the previous deployment, or empty if the store uses only the owner
   * role.
   */
  static Optional<DatabaseRoles> currentRoles(DataSource owner) {
    Map<String, String> names = new HashMap<>();
    OwnerConnection.with(owner, "Finding the roles", ServiceRolesSql::find)
        .forEach(role -> names.putIfAbsent(role.service(), role.name()));
    String runtime = names.get("runtime");
    String dispatcher = names.get("dispatcher");
    String operator = names.get("operator");
    if (runtime == null || dispatcher == null || operator == null) {
      return Optional.empty();
    }
    DatabaseRoles roles = DatabaseRoles.of(runtime, dispatcher, operator);
    String retention = names.get("retention");
    String viewer = names.get("viewer");
    roles = retention == null ? roles : roles.retention(retention);
    return Optional.of(viewer == null ? roles : roles.viewer(viewer));
  }

  static void grant(DataSource owner, DatabaseRoles roles) {
    Binds binds =
        new Binds()
            .set(DISPATCHER, roles.dispatcher())
            .set(RUNTIME, roles.runtime())
            .set(OPERATOR, roles.operator())
            .set(RETENTION, roles.retention().orElse(""))
            .set(VIEWER, roles.viewer().orElse(""));
    Script script = Script.of(SET_ROLE_NAMES, Statement.ofText(readScript()));
    OwnerConnection.with(
        owner, OPERATION, connection -> RoundTrip.execute(connection, script, binds));
  }

  private static String readScript() {
    // Script adds the semicolons between statements, so the file's last one is removed.
    return Bundled.read("roles/grant-roles.sql").strip().replaceFirst(";$", "");
  }
}
