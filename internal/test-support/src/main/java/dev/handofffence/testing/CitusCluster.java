package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.Network;
import org.testcontainers.postgresql.PostgreSQLContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * A Citus cluster for tests, with a coordinator and two data nodes. If {@code FENCE_CITUS_URL} is
 * set, it names the coordinator of an existing cluster. Otherwise the nodes run in containers that
 * are removed when the JVM exits.
 *
 * <p>Tests crash and reconfigure these servers, so the cluster must be disposable.
 */
public record CitusCluster(CitusNode coordinator, List<CitusNode> dataNodes) {

  private static final String URL_VARIABLE = "FENCE_CITUS_URL";
  private static final String IMAGE =
      System.getProperty("fence.citus.image", "citusdata/citus:14.1.0");

  private static @Nullable CitusCluster shared;

  /**
   * Returns the cluster of this JVM, or throws if {@code FENCE_CITUS_URL} is not set and Docker is
   * unavailable.
   */
  public static synchronized CitusCluster shared() {
    if (shared == null) {
      String url = System.getenv().getOrDefault(URL_VARIABLE, "");
      shared = url.isBlank() ? startContainers() : discover(url);
    }
    return shared;
  }

  private static CitusCluster discover(String url) {
    var source = new PGSimpleDataSource();
    source.setUrl(url);
    CitusNode coordinator = null;
    List<CitusNode> dataNodes = new ArrayList<>();
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement();
        ResultSet nodes =
            statement.executeQuery(
                "SELECT nodename, nodeport, groupid FROM pg_dist_node WHERE noderole = 'primary' ORDER BY groupid")) {
      while (nodes.next()) {
        String host = nodes.getString("nodename");
        int port = nodes.getInt("nodeport");
        if (nodes.getInt("groupid") == 0) {
          coordinator = new CitusNode(url, host, port);
        } else {
          dataNodes.add(
              new CitusNode(url.replaceFirst("//[^/]*", "//" + host + ':' + port), host, port));
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException(URL_VARIABLE + " is not a reachable Citus coordinator", e);
    }
    if (coordinator == null || dataNodes.size() < 2) {
      throw new IllegalStateException(
          "pg_dist_node at "
              + URL_VARIABLE
              + " must list the coordinator and two data nodes."
              + " Call citus_set_coordinator_host and citus_add_node.");
    }
    return new CitusCluster(coordinator, List.copyOf(dataNodes.subList(0, 2)));
  }

  private static CitusCluster startContainers() {
    if (!DockerClientFactory.instance().isDockerAvailable()) {
      throw new IllegalStateException(
          "The Citus tests need a cluster. Start Docker, or set "
              + URL_VARIABLE
              + " to the JDBC URL of a disposable coordinator. See docs/internals/checks.md.");
    }
    Network network = Network.newNetwork();
    return new CitusCluster(
        startContainer(network, "coordinator"),
        List.of(startContainer(network, "data1"), startContainer(network, "data2")));
  }

  private static CitusNode startContainer(Network network, String host) {
    var container = new LoopbackContainer(DockerImageName.parse(IMAGE));
    container
        .withDatabaseName("postgres")
        .withUsername("postgres")
        .withUrlParam("user", "postgres")
        .withEnv("POSTGRES_HOST_AUTH_METHOD", "trust")
        .withNetwork(network)
        .withNetworkAliases(host)
        .withCommand("postgres", "-cwal_level=logical")
        .start();
    return new CitusNode(container.getJdbcUrl(), host, PostgreSQLContainer.POSTGRESQL_PORT);
  }

  /** Returns the coordinator, followed by the data nodes. */
  public List<CitusNode> nodes() {
    return Stream.concat(Stream.of(coordinator), dataNodes.stream()).toList();
  }

  /**
   * Creates an empty database on every node and returns its name. The database does not have the
   * Citus extension yet.
   */
  public String createDatabase() {
    String name = "fence_" + UUID.randomUUID().toString().substring(0, 8);
    executeOnEachNode("CREATE DATABASE " + name);
    return name;
  }

  /**
   * Creates the Citus extension on every node. The caller still has to register the nodes with the
   * coordinator.
   */
  public void createExtension(String database) {
    nodes().forEach(node -> CitusNode.execute(node.superuser(database), "CREATE EXTENSION citus"));
  }

  /** Executes server-wide DDL on each node separately. */
  public void executeOnEachNode(String sql) {
    for (CitusNode node : nodes()) {
      PGSimpleDataSource source = node.superuser();
      source.setOptions("-c citus.enable_ddl_propagation=off");
      CitusNode.execute(source, sql);
    }
  }
}
