package dev.handofffence.test;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jooq.DSLContext;
import org.jooq.impl.DSL;

/** Reads the application's tables that a transaction has written. */
final class WrittenRowsSql {

  private WrittenRowsSql() {}

  /** Returns the OIDs of the readable tables that have the lock of a write. */
  static Set<Long> tables(DSLContext tx) {
    return tx.resultQuery(
            """
            select c.oid::bigint from pg_catalog.pg_locks l
            join pg_catalog.pg_class c on c.oid = coalesce(pg_partition_root(l.relation), l.relation)
            join pg_catalog.pg_namespace n on n.oid = c.relnamespace
            where l.pid = pg_backend_pid() and l.locktype = 'relation' and l.mode = 'RowExclusiveLock'
              and c.relkind in ('r', 'p') and c.relpersistence <> 't' and has_table_privilege(c.oid, 'select')
              and n.nspname not in ('durable', 'pg_catalog')
            """)
        .fetchSet(0, Long.class);
  }

  /** Returns the rows of each table, with its columns as text, and without its timestamps. */
  static Map<String, List<Map<String, Object>>> rows(DSLContext tx, Collection<Long> tables) {
    Map<String, List<Map<String, Object>>> rows = new LinkedHashMap<>();
    tx.resultQuery(
            """
            select attrelid::regclass::text, attname::text from pg_catalog.pg_attribute
            where attrelid::bigint = any ({0}) and attnum > 0 and not attisdropped
              and atttypid not in ('timestamp'::regtype, 'timestamptz'::regtype)
            order by 1, attnum
            """,
            DSL.val(tables.toArray(Long[]::new)))
        .fetchGroups(row -> row.get(0, String.class), row -> row.get(1, String.class))
        .forEach((table, columns) -> {
          var asText =
              columns.stream().map(each -> DSL.field("{0}::text", DSL.name(each)).as(each));
          rows.put(table, tx.select(asText.toList()).from(table).fetchMaps());
        });
    return rows;
  }
}
