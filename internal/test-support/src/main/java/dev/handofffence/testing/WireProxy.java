package dev.handofffence.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.postgresql.PGConnection;

/**
 * A PostgreSQL proxy that counts client messages and injects faults. A fault blocks or resets a
 * connection at a chosen point, just before or after the server executes a particular SQL
 * statement.
 *
 * <pre>{@code
 * try (WireProxy proxy = server.proxy()) {
 *   DataSource source = server.dataSource(database, role, password, proxy);
 *   assertThat(proxy.count(() -> handoff(source)).roundTrips()).isEqualTo(3);
 *
 *   proxy.cut(WirePoint.after("COMMIT"));
 *   assertThatThrownBy(() -> handoff(source)); // committed, but the response was lost
 * }
 * }</pre>
 *
 * <p>The proxy parses version 3 of the PostgreSQL wire protocol. It cannot read encrypted traffic,
 * so it declines requests for encryption. Cancel requests are forwarded but not counted.
 * Thread-safe.
 */
public final class WireProxy implements AutoCloseable {

  /**
   * An operation whose messages are counted.
   *
   * @param <X> the exception that it can throw
   */
  @FunctionalInterface
  public interface Exchange<X extends Exception> {

    /**
     * Runs the operation.
     *
     * @throws X if it fails
     */
    void run() throws X;
  }

  private static final byte[] LOCALHOST = {127, 0, 0, 1};

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final ServerSocket listener;
  private final String host;
  private final int serverPort;
  private final Duration delay;
  private final WireThreads threads = new WireThreads();
  private final WireFaults faults = new WireFaults();
  private final WireCounters counters = new WireCounters(null);
  private final Set<WireConnection> connections = ConcurrentHashMap.newKeySet();

  private WireProxy(ServerSocket listener, String host, int serverPort, Duration delay) {
    this.listener = listener;
    this.host = host;
    this.serverPort = serverPort;
    this.delay = delay;
  }

  /**
   * Starts a proxy on a free port of 127.0.0.1.
   *
   * @param host the server's host; the server can be started later
   * @param port the port of the server
   * @return the proxy; the caller closes it
   */
  public static WireProxy start(String host, int port) {
    return start(host, port, Duration.ZERO);
  }

  /**
   * Starts a proxy that adds network latency.
   *
   * @param host the server's host
   * @param port the server's port
   * @param delay the one-way latency
   * @return the proxy; the caller closes it
   */
  public static WireProxy start(String host, int port, Duration delay) {
    try {
      ServerSocket listener = new ServerSocket(0, 0, InetAddress.getByAddress(LOCALHOST));
      WireProxy proxy = new WireProxy(listener, host, port, delay);
      proxy.threads.start("wire-accept", proxy::accept);
      return proxy;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot listen on 127.0.0.1", e);
    }
  }

  private void accept() throws IOException {
    try {
      while (true) {
        serve(listener.accept());
      }
    } catch (SocketException e) {
      if (!listener.isClosed()) {
        throw e;
      }
    }
  }

  private void serve(Socket client) {
    WireConnection connection =
        new WireConnection(client, threads, faults, new WireCounters(counters));
    connections.add(connection);
    threads.start("wire-frontend", () -> relay(connection));
    if (listener.isClosed()) {
      connection.close(); // close() may have missed this connection
    }
  }

  private void relay(WireConnection connection) throws IOException {
    try {
      connection.relay(new InetSocketAddress(host, serverPort), delay);
    } finally {
      connections.remove(connection);
    }
  }

  /**
   * Returns the port that clients connect to.
   *
   * @return the port on 127.0.0.1
   */
  public int port() {
    return listener.getLocalPort();
  }

  /**
   * Counts the messages of all clients during an operation.
   *
   * @param <X> the operation's exception
   * @param exchange the operation
   * @return the count
   * @throws X if the operation fails
   */
  public <X extends Exception> WireCount count(Exchange<X> exchange) throws X {
    WireCount before = counts();
    exchange.run();
    return counts().minus(before);
  }

  /**
   * Returns the cumulative message counts of all clients.
   *
   * @return the current counts
   */
  public WireCount counts() {
    return counters.get();
  }

  /**
   * Returns the cumulative message counts of one client.
   *
   * @param connection an open connection through this proxy, optionally wrapped by a pool
   * @return the current counts
   * @throws SQLException if it is not a pgjdbc connection
   * @throws IllegalArgumentException if it is not an open connection through this proxy
   */
  public WireCount counts(Connection connection) throws SQLException {
    int pid = connection.unwrap(PGConnection.class).getBackendPID();
    return connections.stream()
        .filter(relayed -> relayed.isBackend(pid))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "Not an open connection through this proxy: " + connection))
        .counts();
  }

  /**
   * Registers a fault that resets the first connection to reach the point. Faults for the same
   * point trigger in registration order.
   *
   * @param point where to reset the connection
   * @return the fault
   */
  public WireFault cut(WirePoint point) {
    WireFault fault = hold(point);
    fault.cut();
    return fault;
  }

  /**
   * Registers a fault that blocks the first connection to reach the point. Faults for the same
   * point trigger in registration order.
   *
   * @param point where to block the connection
   * @return the fault, with which the test can wait until the connection is blocked, and then
   *     unblock or reset it
   */
  public WireFault hold(WirePoint point) {
    return faults.register(point);
  }

  /**
   * Makes the next request that has a matching statement arrive late.
   *
   * @param statement a predicate on the SQL text
   * @return the request, which the test delivers
   */
  public LateRequest delay(Predicate<String> statement) {
    return faults.delay(statement);
  }

  /**
   * Resets all connections and stops the proxy's threads. Idempotent.
   *
   * @throws IllegalStateException if the proxy saw an invalid message or its threads do not stop
   */
  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot stop listening on port " + port(), e);
    }
    faults.close();
    connections.forEach(WireConnection::close);
    threads.awaitEnd(TIMEOUT);
    Exception failure = threads.getAndClearFailure();
    if (failure != null) {
      throw new IllegalStateException(
          "The proxy failed, so the test result is unreliable", failure);
    }
  }
}
