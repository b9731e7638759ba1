package dev.handofffence.internal.admin;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.Statement;
import org.jooq.Param;
import org.jooq.QueryPart;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** Catalog queries for the attributes, memberships and privileges of a role. */
final class RoleSql {
  static final Param<String> ROLE = param("role", SQLDataType.VARCHAR);

  static final Statement ATTRIBUTES = attributes(ROLE);

  /** Includes the session role, because {@code RESET ROLE} returns to it. */
  static final Statement SESSION_ATTRIBUTES = attributes(DSL.sql("current_user, session_user"));

  static final Statement MEMBERSHIPS =
      Statement.ofRows(
          resultQuery(
                  """
                  select distinct r.rolname as object
                  from pg_catalog.pg_roles r
                    cross join pg_catalog.pg_roles me
                  where me.rolname = {0}
                    and r.rolname <> {0}
                    and (r.rolsuper or r.rolbypassrls
                      or r.rolname in ('pg_read_all_data', 'pg_write_all_data')
                      or r.oid in (select n.nspowner from pg_catalog.pg_namespace n where n.nspname = 'durable'))
                    and not me.rolsuper
                    and pg_catalog.pg_has_role(me.oid, r.oid, 'MEMBER')
                  order by 1
                  """,
                  ROLE)
              .coerce(CatalogSql.OBJECT));

  static final Statement OWNED =
      Statement.ofRows(
          resultQuery(
                  """
                  select o.object
                  from (select n.nspname, n.nspowner, 'schema ' || n.nspname
                        from pg_catalog.pg_namespace n
                        union all
                        select n.nspname, c.relowner, c.relname
                        from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
                        where c.relkind <> 'i'
                        union all
                        select n.nspname, p.proowner, p.proname
                        from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid = p.pronamespace
                       ) as o (schema, owner, object)
                    join pg_catalog.pg_roles me on me.oid = o.owner
                  where o.schema = 'durable' and me.rolname = {0}
                  order by 1
                  """,
                  ROLE)
              .coerce(CatalogSql.OBJECT));

  /** Effective privileges, inherited ones included; table privileges have no column. */
  static final Statement GRANTS =
      Statement.ofRows(
          resultQuery(
                  """
                  select c.relname as object, a.attname as column_name, p.privilege
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v', 'm')
                    join pg_catalog.pg_attribute a
                      on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
                    cross join (values ('SELECT'), ('INSERT'), ('UPDATE')) as p (privilege)
                  where n.nspname = 'durable'
                    and pg_catalog.has_column_privilege({0}::name, c.oid, a.attnum, p.privilege)
                  union all
                  select c.relname, '', p.privilege
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v', 'm')
                    cross join (values ('DELETE'), ('TRUNCATE'), ('TRIGGER'), ('REFERENCES')) as p (privilege)
                  where n.nspname = 'durable' and pg_catalog.has_table_privilege({0}::name, c.oid, p.privilege)
                  union all
                  select c.relname, '', p.privilege
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind = 'S'
                    cross join (values ('USAGE'), ('SELECT'), ('UPDATE')) as p (privilege)
                  where n.nspname = 'durable' and pg_catalog.has_sequence_privilege({0}::name, c.oid, p.privilege)
                  union all
                  select f.proname, '', 'EXECUTE'
                  from pg_catalog.pg_namespace n
                    join pg_catalog.pg_proc f on f.pronamespace = n.oid
                  where n.nspname = 'durable' and pg_catalog.has_function_privilege({0}::name, f.oid, 'EXECUTE')
                  union all
                  select 'schema durable', '', p.privilege
                  from (values ('USAGE'), ('CREATE')) as p (privilege)
                  where pg_catalog.has_schema_privilege({0}::name, 'durable', p.privilege)
                  """,
                  ROLE)
              .coerce(CatalogSql.OBJECT, CatalogSql.COLUMN, CatalogSql.PRIVILEGE));

  private RoleSql() {}

  private static Statement attributes(QueryPart roleNames) {
    return Statement.ofRows(
        resultQuery(
                """
                select p.attribute as object
                from pg_catalog.pg_roles r
                cross join lateral (values ('SUPERUSER', r.rolsuper), ('BYPASSRLS', r.rolbypassrls),
                    ('CREATEROLE', r.rolcreaterole), ('CREATEDB', r.rolcreatedb)) as p (attribute, enabled)
                where r.rolname in ({0}) and p.enabled
                order by 1
                """,
                roleNames)
            .coerce(CatalogSql.OBJECT));
  }
}
