package dev.handofffence.patroni;

import static dev.handofffence.patroni.Programs.await;
import static java.util.stream.Collectors.joining;

import dev.handofffence.postgres.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jooq.CloseableDSLContext;
import org.jooq.impl.DSL;

/** PostgreSQL under Patroni and etcd, behind HAProxy and PgBouncer. All listen on loopback. */
final class Cluster implements AutoCloseable {

  /** The driver settings of docs/operations/setup.md. */
  static final String DRIVER = "user=postgres&connectTimeout=5&socketTimeout=35&tcpKeepAlive=true";

  final Programs programs;
  final List<Node> nodes = new ArrayList<>();
  final int proxyPort = Ports.reserve();
  final int poolerPort = Ports.reserve();
  private final boolean isSynchronous;
  private final int etcdPort = Ports.reserve();
  private final Thread shutdownHook = new Thread(this::killNodes);
  Process proxy;

  /** A machine with Patroni and PostgreSQL. */
  final class Node {
    final String name = "node" + nodes.size();
    final Path directory = programs.directory.resolve(name);
    private final int port = Ports.reserve();
    private final int apiPort = Ports.reserve();
    Process patroni;

    void start() throws IOException {
      Files.createDirectories(directory);
      String settings =
          """
          scope: shop
          name: %1$s
          etcd: {host: '127.0.0.1:%2$d'}
          restapi: {listen: '127.0.0.1:%3$d', connect_address: '127.0.0.1:%3$d'}
          bootstrap:
            initdb: [data-checksums, no-sync, {auth: trust}, {encoding: UTF8}]
            dcs:
              ttl: 30
              loop_wait: 5
              retry_timeout: 10
              synchronous_mode: %5$b
              synchronous_mode_strict: %5$b
              postgresql: {use_pg_rewind: true, remove_data_directory_on_diverged_timelines: true, parameters: {wal_keep_size: 32MB}}
          postgresql:
            listen: 127.0.0.1:%4$d
            connect_address: 127.0.0.1:%4$d
            bin_dir: '%6$s'
            data_dir: %7$s/data
            pgpass: %7$s.pgpass
            parameters: {shared_buffers: 32MB, fsync: 'off', unix_socket_directories: ''}
            basebackup: [{checkpoint: fast}, no-sync]
            authentication: {superuser: {username: postgres}, replication: {username: replicator, password: unused}}
          """
              .formatted(
                  name,
                  etcdPort,
                  apiPort,
                  port,
                  isSynchronous,
                  System.getenv().getOrDefault("FENCE_PG_BIN", ""),
                  directory);
      patroni = programs.start(name, "patroni", programs.write(name + ".yml", settings).toString());
    }

    /** Returns the process IDs of PostgreSQL. */
    List<Long> postgres() throws IOException {
      Path file = directory.resolve("data/postmaster.pid");
      Optional<ProcessHandle> postmaster =
          Files.exists(file)
              ? ProcessHandle.of(Long.parseLong(Files.readAllLines(file).get(0)))
              : Optional.empty();
      return postmaster.stream()
          .flatMap(each -> Stream.concat(Stream.of(each), each.children()))
          .map(ProcessHandle::pid)
          .toList();
    }

    void signal(String signal) throws IOException {
      Stream<Long> own = patroni.isAlive() ? Stream.of(patroni.pid()) : Stream.empty();
      Programs.signal(signal, Stream.concat(own, postgres().stream()).toList());
    }
  }

  Cluster(String name, int size, boolean isSynchronous) throws IOException {
    this.programs = new Programs(name);
    this.isSynchronous = isSynchronous;
    while (nodes.size() < size) {
      nodes.add(new Node());
    }
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  Cluster start() throws IOException {
    String client = "http://127.0.0.1:" + etcdPort;
    String peer = "http://127.0.0.1:" + Ports.reserve();
    programs.start(
        "etcd",
        "etcd",
        "--enable-v2",
        "--listen-client-urls=" + client,
        "--advertise-client-urls=" + client,
        "--listen-peer-urls=" + peer,
        "--initial-advertise-peer-urls=" + peer,
        "--initial-cluster=default=" + peer);
    for (Node node : nodes) {
      node.start();
    }
    proxy = startProxy(proxyPort);
    String pooler =
        """
        [databases]
        * = host=127.0.0.1 port=%d user=postgres
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = %d
        unix_socket_dir =
        auth_type = any
        pool_mode = transaction
        ignore_startup_parameters = extra_float_digits
        """
            .formatted(proxyPort, poolerPort);
    programs.start("pgbouncer", "pgbouncer", programs.write("pgbouncer.ini", pooler).toString());
    return this;
  }

  Process startProxy(int port, String... options) throws IOException {
    String settings =
        """
        global
          maxconn 400
          nbthread 1
        defaults
          mode tcp
          timeout connect 4s
          timeout check 5s
          timeout client 30m
          timeout server 30m
        listen primary
          bind 127.0.0.1:%d
          option httpchk OPTIONS /primary
          default-server inter 2s fall 3 rise 1 on-marked-down shutdown-sessions
        %s\
        """
            .formatted(
                port,
                nodes.stream()
                    .map(n ->
                        "  server %s 127.0.0.1:%d check port %d\n"
                            .formatted(n.name, n.port, n.apiPort))
                    .collect(joining()));
    String file = programs.write("haproxy-" + port + ".cfg", settings).toString();
    Stream<String> command = Stream.of("haproxy", "-db", "-f", file);
    return programs.start(
        "haproxy", Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  static String url(int port, String database) {
    return "jdbc:postgresql://127.0.0.1:%d/%s?%s".formatted(port, database, DRIVER);
  }

  /** Returns a URL that finds the primary without a proxy, and gives up on a server quickly. */
  String directUrl(String database) {
    String hosts = nodes.stream().map(node -> "127.0.0.1:" + node.port).collect(joining(","));
    return "jdbc:postgresql://%s/%s?user=postgres&targetServerType=primary&hostRecheckSeconds=0&connectTimeout=2&socketTimeout=2&sslmode=disable"
        .formatted(hosts, database);
  }

  List<String> query(String sql) {
    try (CloseableDSLContext db = DSL.using(url(proxyPort, "postgres"))) {
      var result = db.fetchMany(sql);
      return result.isEmpty() ? List.of() : result.get(0).getValues(0, String.class);
    }
  }

  Node primary() {
    int port = Integer.parseInt(query("SHOW port").get(0));
    return nodes.stream().filter(node -> node.port == port).findAny().orElseThrow();
  }

  Node synchronousStandby() {
    String name =
        query("SELECT application_name FROM pg_stat_replication WHERE sync_state = 'sync'").get(0);
    return nodes.stream().filter(node -> node.name.equals(name)).findAny().orElseThrow();
  }

  /** Restarts the nodes that are down, and waits until all standbys are streaming. */
  void awaitHealthy() throws IOException {
    for (Node node : nodes) {
      if (!node.patroni.isAlive()) {
        node.start();
      }
    }
    await(
        "a healthy cluster",
        () -> {
          List<String> standbys =
              query("SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming'");
          return standbys.size() == nodes.size() - 1
              && (!isSynchronous || patronictl("list").contains("Sync Standby"));
        });
  }

  /** Kills the primary's node, and returns once another one has taken over. */
  void killPrimary(Process... others) throws IOException {
    Node former = primary();
    former.signal("KILL");
    Stream.of(others).forEach(Process::destroyForcibly);
    await("a new primary", () -> !primary().equals(former));
  }

  /** Stops the replication for long enough that every worker commits something. */
  void lag() throws IOException {
    Programs.signal(
        "STOP", query("SELECT pid FROM pg_stat_replication").stream().map(Long::valueOf).toList());
    Programs.pass(6);
  }

  void switchOver() {
    Node former = primary();
    await(
        "a switchover",
        () ->
            !primary().equals(former)
                || patronictl("switchover", "--force").contains("Successfully"));
  }

  String patronictl(String... arguments) throws IOException {
    String settings = programs.directory.resolve("node0.yml").toString();
    return Programs.run(
        Stream.concat(Stream.of("patronictl", "-c", settings), Stream.of(arguments)).toList());
  }

  /** PostgreSQL is no child of Patroni, and would outlive it. */
  private void killNodes() {
    for (Node node : nodes) {
      try {
        if (node.patroni != null) {
          node.signal("KILL");
        }
      } catch (IOException e) {
        throw new IllegalStateException("Cannot stop " + node.name, e);
      }
    }
  }

  @Override
  public void close() {
    killNodes();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
    programs.close();
  }
}
