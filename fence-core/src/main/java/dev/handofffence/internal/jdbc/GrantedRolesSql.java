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

  /** Recognizes each role by a privilege unique to it. Null if the current role is one of them. */
  private static final Statement SERVICE_ROLES =
      Statement.ofRows(
          resultQuery(
                  """
                  select case when not bool_or(pg_catalog.pg_has_role(g.grantee, 'USAGE'))
                    then string_agg(pg_catalog.pg_get_userbyid(g.grantee) || ' is its ' || s.service || ' role', ', ' order by s.service desc)
                    end as roles
                  from (select 'runtime', c.relacl, c.relowner, 'INSERT' from pg_catalog.pg_class c
                        where c.relnamespace = (select oid from pg_catalog.pg_namespace where nspname = 'durable')
                          and c.relname = 'work'
                        union all
                        select 'operator', p.proacl, p.proowner, 'EXECUTE' from pg_catalog.pg_proc p
                        where p.pronamespace = (select oid from pg_catalog.pg_namespace where nspname = 'durable')
                          and p.proname = 'lock_exclusively') as s (service, acl, owner, privilege)
                    cross join lateral pg_catalog.aclexplode(s.acl) as g
                  where g.privilege_type = s.privilege and g.grantee not in (0, s.owner)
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
