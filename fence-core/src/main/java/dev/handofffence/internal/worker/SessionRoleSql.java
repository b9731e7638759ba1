package dev.handofffence.internal.worker;

import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Finds out whether a worker's session can bypass row-level security. */
final class SessionRoleSql {

  private static final Field<String> ATTRIBUTE = named("attribute", SQLDataType.VARCHAR);

  /**
   * Checks the login role as well as the current one, because a session can return to it with
   * {@code RESET ROLE}.
   */
  private static final Statement BYPASS_ATTRIBUTES =
      Statement.ofRows(
          resultQuery(
                  """
                  select distinct p.attribute
                  from pg_catalog.pg_roles r
                    cross join lateral (values ('SUPERUSER', r.rolsuper), ('BYPASSRLS', r.rolbypassrls))
                      as p (attribute, enabled)
                  where r.rolname in (current_user, session_user) and p.enabled
                  order by 1
                  """)
              .coerce(ATTRIBUTE));

  private SessionRoleSql() {}

  /** Returns which of SUPERUSER and BYPASSRLS the current role or the login role has. */
  static List<String> bypassAttributes(Connection connection) throws SQLException {
    return RoundTrip.query(connection, BYPASS_ATTRIBUTES).map(row -> row.get(ATTRIBUTE));
  }
}
