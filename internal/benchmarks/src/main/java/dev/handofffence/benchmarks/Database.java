package dev.handofffence.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/** A temporary database and its roles on the server under measurement. */
final class Database implements AutoCloseable {

  static final int POOL_SIZE = 40;

  private static final String SCHEMA =
      """
      CREATE TABLE customer (id int PRIMARY KEY, active boolean DEFAULT true);
      INSERT INTO customer SELECT generate_series(0, 999);
      ANALYZE customer;
      CREATE TABLE orders (id int PRIMARY KEY, paid boolean DEFAULT false);
      CREATE TABLE ledger (order_id int PRIMARY KEY);
      CREATE TABLE scheduled_tasks (
        task_name text, task_instance text, task_data bytea, execution_time timestamptz,
        picked boolean, picked_by text, last_success timestamptz, last_failure timestamptz,
        consecutive_failures int, last_heartbeat timestamptz, version bigint, priority smallint,
        state text, PRIMARY KEY (task_name, task_instance));
      CREATE INDEX ON scheduled_tasks (execution_time);
      CREATE INDEX ON scheduled_tasks (last_heartbeat);
      """;

  private final String name =
      "fence_bench_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
  final DatabaseRoles roles =
      DatabaseRoles.of(name + "_runtime", name + "_dispatcher", name + "_operator");
  private final List<String> roleNames =
      List.of(name, roles.runtime(), roles.dispatcher(), roles.operator());
  private final String password = UUID.randomUUID().toString();
  private final String serverUrl;
  private final DSLContext admin;

  Database(String serverUrl) {
    this.serverUrl = serverUrl;
    this.admin = DSL.using(superuser("postgres"), SQLDialect.POSTGRES);
  }

  void create() {
    for (String role : roleNames) {
      admin.execute("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(role, password));
    }
    admin.execute("CREATE DATABASE %1$s OWNER %1$s".formatted(name));
    DSL.using(superuser(name), SQLDialect.POSTGRES).execute("CREATE EXTENSION pg_stat_statements");
    WorkStore.of(login(name)).roles(roles).deploy();
    DSLContext owner = DSL.using(login(name), SQLDialect.POSTGRES);
    owner.execute(SCHEMA);
    owner.execute(
        "GRANT SELECT, INSERT, UPDATE, DELETE ON customer, orders, ledger, scheduled_tasks TO "
            + roles.runtime());
  }

  /**
   * Removes the jobs, scopes and customer orders of the previous measurement. Reusing the database
   * lets pooled connections stay open between measurements.
   */
  void reset() {
    DSL.using(superuser(name), SQLDialect.POSTGRES)
        .execute(
            """
        SET session_replication_role = replica;
        TRUNCATE orders, ledger, scheduled_tasks;
        DO $$ BEGIN EXECUTE (
          SELECT 'TRUNCATE ' || string_agg(c.oid::regclass::text, ', ')
          FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
          WHERE c.relkind = 'r' AND a.attname = 'work_id');
        END $$;
        DELETE FROM durable.scope WHERE scope_id <> 'default'
        """);
  }

  String describe() {
    return admin
        .fetchSingle(
            """
            SELECT format('PostgreSQL %s, fsync %s, synchronous_commit %s',
              split_part(current_setting('server_version'), ' ', 1),
              current_setting('fsync'), current_setting('synchronous_commit'))
            """)
        .get(0, String.class);
  }

  Connection connectAsSuperuser() throws SQLException {
    return superuser(name).getConnection();
  }

  /** The JDBC URL of the temporary database, including its owner's credentials. */
  String url() {
    return url(name);
  }

  String url(String role) {
    return login(role).getUrl() + "&user=" + role + "&password=" + password;
  }

  /** Returns a pool whose connections are already open. */
  static HikariDataSource pool(String url, int size) throws SQLException {
    var pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(size);
    List<Connection> connections = new ArrayList<>();
    while (connections.size() < size) {
      connections.add(pool.getConnection());
    }
    for (Connection connection : connections) {
      connection.close();
    }
    return pool;
  }

  private PGSimpleDataSource superuser(String database) {
    var source = new PGSimpleDataSource();
    source.setUrl(serverUrl);
    source.setDatabaseName(database);
    source.setApplicationName("benchmarks");
    return source;
  }

  private PGSimpleDataSource login(String role) {
    PGSimpleDataSource source = superuser(name);
    source.setUser(role);
    source.setPassword(password);
    return source;
  }

  @Override
  public void close() {
    admin.execute("DROP DATABASE IF EXISTS " + name + " WITH (FORCE)");
    admin.execute("DROP ROLE IF EXISTS " + String.join(", ", roleNames));
  }
}
