package dev.handofffence.internal.operations.admin;

import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Statement;
import java.util.List;
import org.jooq.Field;
import org.jooq.QueryPart;
import org.jooq.impl.SQLDataType;

/**
 * Queries the system catalog for the objects in the {@code durable} schema. Objects are matched by
 * name, because a {@code regclass} cast fails if the schema is missing or inaccessible.
 */
final class CatalogSql {

  private static final Field<String> TEXT = named("text", SQLDataType.VARCHAR);

  /** Lists the columns of all tables and views in the schema, as {@code table.column}. */
  static final Statement COLUMNS =
      textQuery(
          """
          select c.relname || '.' || a.attname
          from pg_catalog.pg_namespace n
            join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v')
            join pg_catalog.pg_attribute a
              on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
          where n.nspname = 'durable'
          """);

  /**
   * Describes manual changes to row-level security and triggers. Row-level security is checked only
   * for the tables that have a scope, whose names are the labels of the enum {@code
   * durable.scoped_table}.
   */
  static final Statement DISABLED_PROTECTIONS =
      textQuery(
          """
          select c.relname || ': row-level security is '
            || case when c.relrowsecurity then 'forced on the owner' else 'disabled' end
          from pg_catalog.pg_namespace n
            join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p')
          where n.nspname = 'durable'
            and (not c.relrowsecurity or c.relforcerowsecurity)
            and exists (select from pg_catalog.pg_type t
                          join pg_catalog.pg_enum e on e.enumtypid = t.oid
                        where t.typnamespace = n.oid and t.typname = 'scoped_table'
                          and e.enumlabel = c.relname)
          union all
          select c.relname || ': trigger ' || t.tgname || ' is disabled'
          from pg_catalog.pg_namespace n
            join pg_catalog.pg_class c on c.relnamespace = n.oid
            join pg_catalog.pg_trigger t on t.tgrelid = c.oid
          where n.nspname = 'durable' and t.tgenabled = 'D'
          order by 1
          """);

  /**
   * Lists the views whose {@code security_invoker} option is off. The query skips this release's
   * views that show all scopes, because they must run with the owner's privileges.
   */
  static final Statement VIEWS_WITHOUT_INVOKER =
      textQuery(
          """
          select c.relname
          from pg_catalog.pg_namespace n
            join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind = 'v'
          where n.nspname = 'durable' and c.relname not in ('dispatch_queue', 'due_completion_event', 'open_conflict', 'all_scopes', 'all_pauses',
                                                            'all_schedules', 'schedule_queue', 'due_unmatched_outcome', 'due_unblock',
                                                            'open_foreign_operation', 'all_provider_keys', 'all_references', 'all_work', 'all_labels',
                                                            'cleared_work')
            and not exists (select from pg_catalog.pg_options_to_table(c.reloptions) o
                            where o.option_name = 'security_invoker' and o.option_value::boolean)
          order by 1
          """);

  private CatalogSql() {}

  /** Defines a plain SQL query that returns one text column. */
  static Statement textQuery(String sql, QueryPart... parameters) {
    return Statement.ofRows(resultQuery(sql, parameters).coerce(TEXT));
  }

  /** Returns the values in the result of a {@link #textQuery}. */
  static List<String> values(Rows rows) {
    return rows.map(row -> row.get(TEXT));
  }
}
