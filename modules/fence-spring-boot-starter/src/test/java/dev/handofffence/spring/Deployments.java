package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.test.FakeStripe;
import dev.handofffence.testing.PostgresCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The servers, the provider and the processes of {@link DeployedShop}. Each store's database has
 * the store's name, and belongs to a role that is not a superuser.
 */
final class Deployments implements AutoCloseable {

  static final String OWNER = "shop";

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  final FakeStripe stripe = FakeStripe.start();
  final SlowStripe network = new SlowStripe(stripe);
  private final Path directory;
  private final List<PostgresCluster> servers = new ArrayList<>();
  private final Map<String, PostgresCluster> serverOfStore = new HashMap<>();
  private final List<Instance> instances = new CopyOnWriteArrayList<>();

  Deployments(Path directory) throws IOException {
    this.directory = directory;
  }

  static List<String> tenantsOf(String store) {
    return DeployedShop.STORE_OF_TENANT.keySet().stream()
        .filter(tenant -> store.equals(DeployedShop.STORE_OF_TENANT.get(tenant)))
        .toList();
  }

  PostgresCluster startServer() {
    PostgresCluster server = PostgresCluster.startPrimary(Map.of("fsync", "off"));
    servers.add(server);
    server.run("psql", "-c", "CREATE ROLE " + OWNER + " LOGIN CREATEDB");
    return server;
  }

  void createDatabase(String store, PostgresCluster server) {
    server.run("createdb", "--owner", OWNER, store);
    configure(store, server);
    new JdbcTemplate(owner(store)).execute(DeployedShop.TABLES);
  }

  /** Sets where the processes that start from now on look for a store. */
  void configure(String store, PostgresCluster server) {
    serverOfStore.put(store, server);
  }

  DataSource owner(String store) {
    return Objects.requireNonNull(serverOfStore.get(store)).dataSource(store, OWNER);
  }

  /** Starts the deployment of a store, without waiting for it. */
  Instance deploy(String store) throws IOException {
    Path log = directory.resolve(store + "-" + instances.size() + ".log");
    Path portFile = Files.createTempFile(directory, store, ".port");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(DeployedShop.class.getName());
    command.addAll(DeployedShop.SETTINGS);
    command.addAll(
        List.of(
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--logging.level.root=warn",
            "--shop.port-file=" + portFile,
            "--fence.local-store=" + store,
            "--fence.schema.mode=deploy",
            "--fence.stripe.account=" + FakeStripe.ACCOUNT,
            "--fence.stripe.api-key=sk_test_1",
            "--fence.stripe.url=" + network.url(),
            "--fence.stripe.webhook-secret=" + stripe.webhookSecret()));
    serverOfStore.forEach(
        (name, server) -> command.add("--shop.url." + name + "=" + server.jdbcUrl(name, OWNER)));
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Instance instance = new Instance(process, portFile, log);
    instances.add(instance);
    return instance;
  }

  /** Returns the processes that a load balancer would send requests to. */
  List<Instance> serving() {
    return instances.stream().filter(Instance::isServing).toList();
  }

  /** A process of the application. */
  record Instance(Process process, Path portFile, Path log) {

    boolean isServing() {
      return process.isAlive() && read(portFile).endsWith("\n");
    }

    void awaitStartup() {
      Eventually.that(() -> assertThat(isServing() || !process.isAlive()).isTrue());
      assertThat(isServing()).as(this::output).isTrue();
    }

    /** Sends SIGKILL. */
    void kill() throws InterruptedException {
      process.toHandle().destroyForcibly();
      awaitExit();
    }

    /** Sends SIGTERM. The standard input stays open, because its end would halt the process. */
    void stop() throws InterruptedException {
      process.toHandle().destroy();
      awaitExit();
    }

    int awaitExit() throws InterruptedException {
      assertThat(process.waitFor(5, TimeUnit.MINUTES)).as(this::output).isTrue();
      return process.exitValue();
    }

    String output() {
      return read(log);
    }

    /** Returns the HTTP status, or 0 if there is no response. */
    int post(String path, String body, String signature) throws InterruptedException {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + read(portFile).strip() + path))
              .timeout(Duration.ofMinutes(1))
              .header("Stripe-Signature", signature)
              .POST(BodyPublishers.ofString(body))
              .build();
      try {
        return HTTP.send(request, BodyHandlers.discarding()).statusCode();
      } catch (IOException e) {
        return 0;
      }
    }

    private static String read(Path file) {
      try {
        return Files.readString(file);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void close() {
    try (stripe;
        network) {
      for (Instance instance : instances) {
        instance.process().destroyForcibly().onExit().join();
        System.out.println(instance.log().getFileName() + ":\n" + instance.output());
      }
    } finally {
      servers.forEach(PostgresCluster::close);
    }
  }
}
