package dev.handofffence.test;

import java.util.List;
import java.util.Set;
import org.jooq.DSLContext;

/** Finds out from a transaction's locks how it has used the application's tables. */
final class LocksSql {

  private LocksSql() {}

  /**
   * Returns the qualified names of the tables that were read without locking the rows, except the
   * exempt ones.
   *
   * <p>A plain read takes ACCESS SHARE on its table, whereas a locking read takes ROW SHARE and a
   * write ROW EXCLUSIVE (PostgreSQL manual, "Table-Level Locks"). A table with ACCESS SHARE is
   * reported even if it also has a stronger lock, because that may come from a later update or from
   * the check of a foreign key. For a partitioned table, only the locks on its partitions count,
   * because a write can also take ACCESS SHARE on the parent. The result has the name of the
   * topmost parent.
   */
  static List<String> unlockedReads(DSLContext tx, Set<String> exempt) {
    return tx
        .fetch(
            """
            select distinct n.nspname || '.' || root.relname, root.relname::text
            from pg_catalog.pg_locks l
            join pg_catalog.pg_class c on c.oid = l.relation
            join pg_catalog.pg_class root on root.oid = coalesce(pg_partition_root(c.oid), c.oid)
            join pg_catalog.pg_namespace n on n.oid = root.relnamespace
            where l.pid = pg_backend_pid() and l.locktype = 'relation' and l.mode = 'AccessShareLock'
              and c.relkind in ('r', 'm', 'f') and c.relpersistence <> 't'
              and n.nspname not in ('durable', 'pg_catalog', 'information_schema')
            order by 1
            """)
        .stream()
        .filter(row -> !exempt.contains(row.get(1, String.class)))
        .map(row -> row.get(0, String.class))
        .filter(table -> !exempt.contains(table))
        .toList();
  }

  /** Returns whether the transaction has locked or written any of the application's tables. */
  static boolean hasLockedATable(DSLContext tx) {
    return tx.fetch(
            """
            select 1 from pg_catalog.pg_locks l
            join pg_catalog.pg_class c on c.oid = l.relation
            join pg_catalog.pg_namespace n on n.oid = c.relnamespace
            where l.pid = pg_backend_pid() and l.locktype = 'relation' and l.mode <> 'AccessShareLock'
              and c.relkind in ('r', 'p', 'f') and c.relpersistence <> 't'
              and n.nspname not in ('durable', 'pg_catalog', 'information_schema')
            """)
        .isNotEmpty();
  }

  /** Counts the session's advisory locks, including those of the library. */
  static int advisoryLocks(DSLContext tx) {
    return tx.fetch(
            "select 1 from pg_catalog.pg_locks where pid = pg_backend_pid() and locktype = 'advisory'")
        .size();
  }
}
