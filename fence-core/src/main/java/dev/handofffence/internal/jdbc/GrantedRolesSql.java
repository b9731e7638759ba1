package dev.handofffence.internal.jdbc;

import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Finds the store's service roles in the system catalog, which every role can read. */
final class GrantedRolesSql {

  private static final Field<String> ROLES = named("roles", SQLDataType.VARCHAR);

  /** Names the runtime and operator roles. Null if the current role is one of them. */
  private static final Statement SERVICE_ROLES =
      Statement.ofRows(
          resultQuery(
                  """
                  select case when not bool_or(pg_catalog.pg_has_role(g.grantee, 'USAGE'))
                    then string_agg(pg_catalog.pg_get_userbyid(g.grantee) || ' is its ' || a.attname || ' role', ', ' order by a.attname desc)
                    end as roles
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = 'service_role'
                    join pg_catalog.pg_attribute a on a.attrelid = c.oid
                    cross join lateral pg_catalog.aclexplode(a.attacl) as g
                  where n.nspname = 'durable' and g.grantee not in (0, c.relowner) and a.attname in ('runtime', 'operator')
                  """)
              .coerce(ROLES));

  private GrantedRolesSql() {}

  /**
   * Describes the service roles for a privilege error.
   *
   * @return empty if the current role is one of them, none exist, or the query fails
   */
  static Optional<String> describeServiceRoles(Connection connection) {
    try {
      return Optional.ofNullable(RoundTrip.query(connection, SERVICE_ROLES).single().get(ROLES));
    } catch (SQLException e) {
      return Optional.empty(); // the caller still reports the original error
    }
  }
}
