package dev.handofffence.internal.admin;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * System catalog queries. Objects are matched by name, because a {@code regclass} cast fails if the
 * schema is missing or inaccessible.
 */
final class CatalogSql {

  static final Field<String> OBJECT = field(name("object"), SQLDataType.VARCHAR);
  static final Field<String> COLUMN = field(name("column_name"), SQLDataType.VARCHAR);
  static final Field<String> PRIVILEGE = field(name("privilege"), SQLDataType.VARCHAR);
  private static final Field<String> SERVICE = field(name("service"), SQLDataType.VARCHAR);
  static final Field<String> NOTE = field(name("note"), SQLDataType.VARCHAR);

  private static final Statement COLUMNS =
      Statement.ofRows(
          resultQuery(
                  """
                  select c.relname as object, a.attname as column_name
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v')
                    join pg_catalog.pg_attribute a
                      on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
                  where n.nspname = 'durable'
                  """)
              .coerce(OBJECT, COLUMN));

  /** Row-level security, triggers and view options that were disabled after migration. */
  static final Statement DISABLED_PROTECTIONS =
      Statement.ofRows(
          resultQuery(
                  """
                  select c.relname as object,
                    'row-level security is ' || case when c.relrowsecurity then 'forced on the owner' else 'disabled' end as note
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p')
                  where n.nspname = 'durable'
                    and (not c.relrowsecurity or c.relforcerowsecurity)
                    and exists (select from pg_catalog.pg_attribute a
                                where a.attrelid = c.oid and a.attname = 'scope_key'
                                  and not a.attisdropped)
                  union all
                  select c.relname, 'trigger ' || t.tgname || ' is disabled'
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid
                    join pg_catalog.pg_trigger t on t.tgrelid = c.oid
                  where n.nspname = 'durable' and t.tgenabled = 'D'
                  union all
                  select c.relname, 'security_invoker is off'
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind = 'v'
                  where n.nspname = 'durable' and c.relname not in ('dispatch_queue', 'due_completion_event', 'open_conflict', 'all_scopes', 'all_pauses',
                                                                    'all_schedules', 'schedule_queue')
                    and not exists (select from pg_catalog.pg_options_to_table(c.reloptions) o
                                    where o.option_name = 'security_invoker' and o.option_value::boolean)
                  order by 1, 2
                  """)
              .coerce(OBJECT, NOTE));

  /** Privileges of each service, as {@code db/roles/grant-roles.sql} grants them. */
  private static final Statement SERVICE_GRANTS =
      Statement.ofRows(
          resultQuery(
                  """
                  select g.service, g.object, coalesce(a.attname, '') as column_name, g.privilege
                  from durable.service_grant g
                    join pg_catalog.pg_namespace n on n.nspname = 'durable'
                    left join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = g.object
                      and g.privilege in ('SELECT', 'INSERT', 'UPDATE')
                    left join pg_catalog.pg_attribute a on a.attrelid = c.oid and a.attnum > 0
                      and not a.attisdropped and coalesce(a.attname = any (g.columns), true)
                  """)
              .coerce(SERVICE, OBJECT, COLUMN, PRIVILEGE));

  private CatalogSql() {}

  /** Returns all columns of the schema, as {@code table.column}. */
  static Set<String> columns(Connection connection) throws SQLException {
    return new HashSet<>(
        RoundTrip.query(connection, COLUMNS).map(row -> row.get(OBJECT) + "." + row.get(COLUMN)));
  }

  /** Converts the result of {@link RoleSql#GRANTS}. */
  static Set<Grant> grants(Rows rows) {
    return new HashSet<>(rows.map(CatalogSql::grant));
  }

  /** Returns the exact privileges of a service, such as "runtime". */
  static Set<Grant> requiredGrants(Connection connection, String service) throws SQLException {
    return Stream.concat(
            Stream.of(new Grant("USAGE", "schema durable", "")),
            RoundTrip.query(connection, SERVICE_GRANTS).stream()
                .filter(row -> row.get(SERVICE).equals(service))
                .map(CatalogSql::grant))
        .collect(Collectors.toSet());
  }

  private static Grant grant(Row row) {
    return new Grant(row.get(PRIVILEGE), row.get(OBJECT), row.get(COLUMN));
  }
}
