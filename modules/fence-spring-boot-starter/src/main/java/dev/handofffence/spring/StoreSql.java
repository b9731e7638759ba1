package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Reads what the starter must know about a store before it migrates the schema: its ID, epoch and
 * roles. The schema may be missing, or of any version.
 */
final class StoreSql {

  /**
   * The view {@code durable.service_role} has a column for each task, such as {@code operator}. The
   * role that has a privilege on a column performs that task. The query ignores the view's owner
   * and {@code PUBLIC}, which is grantee 0.
   */
  private static final String ROLES =
      """
      select a.attname::text, min(pg_get_userbyid(g.grantee)::text)
      from pg_catalog.pg_class c join pg_catalog.pg_attribute a on a.attrelid = c.oid, aclexplode(a.attacl) g
      where c.relnamespace = to_regnamespace('durable') and c.relname = 'service_role'
        and g.grantee not in (0, c.relowner)
      group by 1
      """;

  private StoreSql() {}

  /** Returns the store's ID, or empty if the database has no store. */
  static Optional<UUID> storeId(DataSource source) {
    return read(
        source,
        db ->
            db.fetchValue("select to_regclass('durable.store')::text") == null
                ? Optional.empty()
                : db.resultQuery("select store_id from durable.store")
                    .fetchOptional(0, UUID.class));
  }

  /** Returns whether an epoch is the active one. The store must exist. */
  static boolean hasEpoch(DataSource source, UUID epoch) {
    return read(
        source, db -> epoch.equals(db.fetchValue("select active_epoch from durable.store")));
  }

  /** Returns the store's restricted roles, by task. */
  static Map<String, String> roles(DataSource source) {
    return read(source, db -> db.fetch(ROLES)).stream()
        .collect(
            Collectors.toMap(row -> row.get(0, String.class), row -> row.get(1, String.class)));
  }

  private static <T> T read(DataSource source, Function<DSLContext, T> query) {
    try (Connection connection = source.getConnection()) {
      return query.apply(DSL.using(connection, SQLDialect.POSTGRES));
    } catch (SQLException e) {
      throw new FenceException(Problem.STORE_UNAVAILABLE, "SQLSTATE " + e.getSQLState(), e);
    }
  }
}
