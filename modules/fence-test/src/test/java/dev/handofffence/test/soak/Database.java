package dev.handofffence.test.soak;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Effect;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.testing.SimulatedClock;
import dev.handofffence.testing.WireProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The PostgreSQL servers of the soak test: a primary and, before a failover, a streaming standby.
 * The connection pool always connects to the current primary.
 */
final class Database implements AutoCloseable {

  final HikariDataSource pool = new HikariDataSource();
  final SimulatedClock clock;

  private final PGSimpleDataSource owner = new PGSimpleDataSource();
  private final PGSimpleDataSource superuser = new PGSimpleDataSource();
  private PostgresCluster primary =
      PostgresCluster.startPrimary(
          Map.of("fsync", "off", "shared_buffers", "32MB", "jit", "off", "wal_init_zero", "off"));
  private Optional<PostgresCluster> standby = Optional.empty();

  /** Starts a server, deploys the schema and then runs the given statements. */
  Database(List<String> schemaChanges) {
    sql(primary).execute("CREATE ROLE shop LOGIN; ALTER DATABASE postgres OWNER TO shop");
    owner.setUrl(primary.jdbcUrl("postgres", "shop"));
    superuser.setUrl(primary.jdbcUrl("postgres", "postgres"));
    clock = new SimulatedClock(superuser);
    pool.setDataSource(owner);
    pool.setMinimumIdle(0);
    pool.setMaximumPoolSize(40);
    WorkStore.of(pool).deploy();
    DSLContext sql = DSL.using(pool, SQLDialect.POSTGRES);
    sql.execute("CREATE TABLE callback (id serial, order_id text, effect text)");
    schemaChanges.forEach(sql::execute);
  }

  /** Returns the effects that each order's committed callbacks were told, oldest first. */
  Map<String, List<Effect>> callbacks() {
    return DSL.using(pool, SQLDialect.POSTGRES)
        .fetch("SELECT * FROM callback ORDER BY id")
        .intoGroups(DSL.field("order_id", String.class), row -> row.get("effect", Effect.class));
  }

  /** Opens a connection to the current primary, outside the pool. */
  Connection connect() throws SQLException {
    return owner.getConnection();
  }

  /** Starts a proxy in front of the current primary. The caller closes it. */
  WireProxy startProxy() {
    return WireProxy.start(owner.getServerNames()[0], primary.port());
  }

  DataSource through(WireProxy proxy) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(primary.jdbcUrl("postgres", "shop"));
    source.setPortNumbers(new int[] {proxy.port()});
    return source;
  }

  void startStandby() {
    standby = Optional.of(primary.startStandby(Map.of()));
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

  /** Crashes the primary and promotes the standby. */
  void failOver() {
    primary.close();
    primary = standby.orElseThrow();
    standby = Optional.empty();
    primary.promote();
    superuser.setPortNumbers(new int[] {primary.port()});
    // A stalled worker reconnects at once, and must not record the failover by an outdated clock.
    clock.advance(Duration.ZERO);
    owner.setPortNumbers(new int[] {primary.port()});
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  void crashAndRestart() {
    primary.crash();
    primary.start();
    pool.getHikariPoolMXBean().softEvictConnections();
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
