package dev.handofffence.internal.jdbc;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** The logins that a store was set up for, from the catalog that every login may read. */
final class GrantedRolesSql {

  private static final Field<String> LOGINS = field(name("logins"), SQLDataType.VARCHAR);

  /**
   * Each has a privilege that no other service has, and that no monitor needs. Null when this login
   * is one of them.
   */
  private static final Statement OTHERS =
      Statement.ofRows(
          resultQuery(
                  """
                  select case when not bool_or(pg_catalog.pg_has_role(g.grantee, 'USAGE'))
                    then string_agg(pg_catalog.pg_get_userbyid(g.grantee) || ' is its ' || s.service, ', ' order by s.service desc)
                    end as logins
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
              .coerce(LOGINS));

  private GrantedRolesSql() {}

  /**
   * Returns the logins with their services after a statement of this one was refused.
   *
   * @return empty when this is one of them, there is none yet, or they cannot be asked for
   */
  static Optional<String> otherLogins(Connection connection) {
    try {
      return Optional.ofNullable(RoundTrip.query(connection, OTHERS).get(0).get(LOGINS));
    } catch (SQLException e) {
      return Optional.empty(); // the refusal itself is still told
    }
  }
}
