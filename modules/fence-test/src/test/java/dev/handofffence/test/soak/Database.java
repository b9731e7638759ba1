package dev.handofffence.test.soak;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Effect;
import dev.handofffence.testing.PostgresCluster;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The PostgreSQL servers of the soak test: a primary and, before a failover, a streaming standby.
 * The connection pool always connects to the current primary.
 */
final class Database implements AutoCloseable {

  /**
   * A query that generates the UPDATE statements for {@link #advanceTime}. It skips {@code
   * attempt_rollup} and {@code backlog_sample}. Their primary keys contain a timestamp, so the
   * update could cause a unique violation.
   */
  private static final String GENERATE_TIMESTAMP_UPDATES =
      """
      SELECT string_agg(format('UPDATE %s SET %s', name, assignments), ';')
      FROM (SELECT c.oid::regclass AS name, string_agg(format('%1$I = %1$I - interval %2$L', attname, ?::text), ', ') AS assignments
            FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
            WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r' AND relpersistence = 'p'
              AND atttypid = 'timestamptz'::regtype AND attgenerated = ''
              AND relname NOT IN ('attempt_rollup', 'backlog_sample')
            GROUP BY 1) s
      """;

  /** A query that generates a TRUNCATE statement for all tables with data of one round. */
  private static final String GENERATE_TRUNCATE =
      """
      SELECT 'TRUNCATE public.callback, ' || string_agg(c.oid::regclass::text, ', ')
      FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
      WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r'
        AND (attname = 'work_id' OR relname IN ('unmatched_outcome', 'callback') AND attnum = 1)
      """;

  final HikariDataSource pool = new HikariDataSource();

  private final PGSimpleDataSource dataSource = new PGSimpleDataSource();
  private PostgresCluster primary =
      PostgresCluster.startPrimary(Map.of("fsync", "off", "shared_buffers", "32MB"));
  private Optional<PostgresCluster> standby = Optional.empty();

  Database() {
    sql(primary).execute("CREATE ROLE shop LOGIN; ALTER DATABASE postgres OWNER TO shop");
    dataSource.setUrl(primary.jdbcUrl("postgres", "shop"));
    pool.setDataSource(dataSource);
    pool.setMinimumIdle(0);
    pool.setMaximumPoolSize(40);
    DSL.using(pool, SQLDialect.POSTGRES)
        .execute(
            "CREATE TABLE callback (id serial, order_id text, effect text, was_live boolean, was_paid boolean)");
  }

  /** A completion callback that has committed, and the provider's ledger at the time. */
  record Callback(Effect effect, boolean wasLive, boolean wasPaid) {}

  /** Returns the callbacks of each order, oldest first. */
  Map<String, List<Callback>> callbacks() {
    return DSL.using(pool, SQLDialect.POSTGRES)
        .fetch("SELECT * FROM callback ORDER BY id")
        .intoGroups(
            DSL.field("order_id", String.class),
            row ->
                new Callback(
                    row.get("effect", Effect.class),
                    row.get("was_live", boolean.class),
                    row.get("was_paid", boolean.class)));
  }

  /** Simulates elapsed time by moving the stored timestamps into the past. */
  void advanceTime(Duration time) {
    executeGenerated(GENERATE_TIMESTAMP_UPDATES, time.toString());
  }

  void deleteJobs() {
    executeGenerated(GENERATE_TRUNCATE);
  }

  /** Opens a connection to the current primary, outside the pool. */
  Connection connect() throws SQLException {
    return dataSource.getConnection();
  }

  /** Has the effect of a day without {@code runOnce}, in which no job becomes due. */
  void forgetRunOnce() {
    sql(primary).execute("DELETE FROM durable.witness");
  }

  /** Skips the five seconds that pass before the witnesses' answers are counted. */
  void skipDelayOfConclusion() {
    sql(primary)
        .execute(
            "UPDATE durable.failover SET detected_at = least(detected_at, now() - interval '5 seconds')"
                + " WHERE failover_id = (SELECT failover_no FROM durable.server)");
  }

  void awaitHeartbeat() {
    await(
        primary,
        "EXISTS (SELECT FROM durable.worker WHERE heartbeat_at > now() - interval '1 hour')");
  }

  void startStandby(boolean synchronous) {
    standby = Optional.of(primary.startStandby(Map.of()));
    if (synchronous) {
      alterSystem(primary, "synchronous_standby_names = '*'");
      await(primary, "EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')");
    }
  }

  /** Lets the standby catch up and disconnects it. A failover will lose all later commits. */
  void stopReplication() {
    sql(primary).fetch("SELECT pg_logical_emit_message(true, 'soak', 'flush')");
    Object position = sql(primary).fetchValue("SELECT pg_current_wal_flush_lsn()::text");
    PostgresCluster replica = standby.orElseThrow();
    await(replica, "pg_last_wal_replay_lsn() >= '" + position + "'");
    alterSystem(replica, "primary_conninfo = ''");
    await(replica, "NOT EXISTS (SELECT FROM pg_stat_wal_receiver)");
  }

  /**
   * Crashes the primary and promotes the standby.
   *
   * @param lag the simulated time since replication stopped. The standby missed the updates that
   *     {@link #advanceTime} made in that period, so this method shifts the standby's timestamps
   *     after the promotion.
   */
  void failOver(Duration lag) {
    primary.close();
    primary = standby.orElseThrow();
    standby = Optional.empty();
    primary.promote();
    advanceTime(lag);
    dataSource.setPortNumbers(new int[] {primary.port()});
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  void crashAndRestart() {
    primary.crash();
    primary.start();
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  /**
   * Runs a query that returns SQL, and then executes that SQL. Triggers are disabled, because they
   * would reject changes to the append-only tables.
   */
  private void executeGenerated(String query, Object... binds) {
    sql(primary)
        .transaction(
            tx ->
                tx.dsl()
                    .execute(
                        "SET LOCAL session_replication_role = replica; "
                            + tx.dsl().fetchValue(query, binds)));
  }

  private static void alterSystem(PostgresCluster server, String setting) {
    sql(server).execute("ALTER SYSTEM SET " + setting);
    server.run("pg_ctl", "reload");
  }

  private static void await(PostgresCluster server, String condition) {
    await(condition, () -> sql(server).fetchSingle("SELECT " + condition).get(0, boolean.class));
  }

  static void await(String description, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start > Simulation.TIMEOUT.toNanos()) {
        throw new IllegalStateException("Timed out waiting for " + description);
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  private static DSLContext sql(PostgresCluster server) {
    return DSL.using(server.dataSource("postgres", "postgres"), SQLDialect.POSTGRES);
  }

  @Override
  public void close() {
    pool.close();
    standby.ifPresent(PostgresCluster::close);
    primary.close();
  }
}
