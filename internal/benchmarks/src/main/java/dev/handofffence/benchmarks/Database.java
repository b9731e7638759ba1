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

/**
 * A temporary database and its roles on the server under measurement. If that server is a Citus
 * coordinator, they are created on every node of its cluster.
 */
final class Database implements AutoCloseable {

  static final int POOL_SIZE = 40;

  private static final String SHOP_TABLES =
      """
      CREATE TABLE customer (id int PRIMARY KEY, active boolean DEFAULT true);
      CREATE TABLE orders (id int PRIMARY KEY, paid boolean DEFAULT false);
      CREATE TABLE ledger (order_id int PRIMARY KEY);
      """;

  /** All rows of a customer are on one data node. The queues' tables stay on the coordinator. */
  private static final String DISTRIBUTED_SHOP_TABLES =
      """
      CREATE TABLE customer (id int PRIMARY KEY, active boolean DEFAULT true);
      CREATE TABLE orders (customer_id int, id int, paid boolean DEFAULT false, PRIMARY KEY (customer_id, id));
      CREATE TABLE ledger (customer_id int, order_id int, PRIMARY KEY (customer_id, order_id));
      SELECT create_distributed_table('customer', 'id');
      SELECT create_distributed_table('orders', 'customer_id', colocate_with => 'customer');
      SELECT create_distributed_table('ledger', 'customer_id', colocate_with => 'customer');
      """;

  private static final String DB_SCHEDULER_TABLE =
      """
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

  /** The nodes of the Citus cluster, with the coordinator first. Empty without Citus. */
  private final List<Node> nodes;

  private record Node(String host, int port) {}

  Database(String serverUrl) {
    this.serverUrl = serverUrl;
    this.admin = DSL.using(superuser(), SQLDialect.POSTGRES);
    this.nodes = hasCitus(admin) ? findNodes(admin) : List.of();
  }

  static boolean hasCitus(DSLContext db) {
    return db.fetchOptional("SELECT 1 FROM pg_extension WHERE extname = 'citus'").isPresent();
  }

  private static List<Node> findNodes(DSLContext admin) {
    var rows =
        admin.fetch(
            "SELECT nodename, nodeport, groupid FROM pg_dist_node WHERE noderole = 'primary' ORDER BY groupid");
    if (rows.size() < 2
        || rows.get(0).get(2, int.class) != 0
        || !admin.fetchSingle("SELECT citus_is_coordinator()").get(0, boolean.class)) {
      throw new IllegalArgumentException(
          "On Citus, "
              + Benchmarks.URL_VARIABLE
              + " must name a registered coordinator that has data nodes. See docs/integrations/citus.md.");
    }
    return rows.map(row -> new Node(row.get(0, String.class), row.get(1, int.class)));
  }

  boolean isCitus() {
    return !nodes.isEmpty();
  }

  void create() {
    for (String role : roleNames) {
      onEachServer("postgres", "CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(role, password));
    }
    onEachServer("postgres", "CREATE DATABASE %1$s OWNER %1$s".formatted(name));
    DSLContext db = DSL.using(superuser(name), SQLDialect.POSTGRES);
    db.execute("CREATE EXTENSION pg_stat_statements");
    if (isCitus()) {
      onEachServer(name, "CREATE EXTENSION citus");
      db.fetch("SELECT citus_set_coordinator_host(?, ?)", nodes.get(0).host, nodes.get(0).port);
      dataNodes().forEach(node -> db.fetch("SELECT citus_add_node(?, ?)", node.host, node.port));
    }
    WorkStore.of(login(name)).roles(roles).deploy();
    DSLContext owner = DSL.using(login(name), SQLDialect.POSTGRES);
    owner.execute(isCitus() ? DISTRIBUTED_SHOP_TABLES : SHOP_TABLES);
    owner.execute("INSERT INTO customer SELECT generate_series(0, ? - 1)", Shop.CUSTOMERS);
    owner.execute("ANALYZE customer");
    owner.execute(DB_SCHEDULER_TABLE);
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
            TRUNCATE orders, ledger, scheduled_tasks; -- Citus needs its triggers for this
            SET session_replication_role = replica;
            DO $$ BEGIN EXECUTE (
              SELECT 'TRUNCATE ' || string_agg(c.oid::regclass::text, ', ')
              FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
              WHERE c.relkind = 'r' AND a.attname = 'work_id');
            END $$;
            DELETE FROM durable.scope WHERE scope_id <> 'default'
            """);
  }

  String describe() {
    return isCitus() ? describeCitus() + ", " + describeServer() : describeServer();
  }

  private String describeCitus() {
    String version = admin.fetchSingle("SHOW citus.version").get(0, String.class);
    boolean oneHost = nodes.stream().map(Node::host).distinct().count() == 1;
    return "Citus %s with %d data nodes%s"
        .formatted(version, dataNodes().size(), oneHost ? " on the coordinator's host" : "");
  }

  private String describeServer() {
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

  private List<Node> dataNodes() {
    return nodes.stream().skip(1).toList();
  }

  /** Executes a statement on the server and, separately, on each of its data nodes. */
  private void onEachServer(String database, String sql) {
    List<PGSimpleDataSource> servers = new ArrayList<>(List.of(superuser(database)));
    for (Node node : dataNodes()) {
      PGSimpleDataSource source = superuser(database);
      source.setServerNames(new String[] {node.host});
      source.setPortNumbers(new int[] {node.port});
      servers.add(source);
    }
    for (PGSimpleDataSource server : servers) {
      if (isCitus()) {
        server.setOptions("-c citus.enable_ddl_propagation=off");
      }
      DSL.using(server, SQLDialect.POSTGRES).execute(sql);
    }
  }

  private PGSimpleDataSource superuser() {
    var source = new PGSimpleDataSource();
    source.setUrl(serverUrl);
    source.setApplicationName("benchmarks");
    return source;
  }

  private PGSimpleDataSource superuser(String database) {
    PGSimpleDataSource source = superuser();
    source.setDatabaseName(database);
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
    onEachServer("postgres", "DROP DATABASE IF EXISTS " + name + " WITH (FORCE)");
    onEachServer("postgres", "DROP ROLE IF EXISTS " + String.join(", ", roleNames));
  }
}
