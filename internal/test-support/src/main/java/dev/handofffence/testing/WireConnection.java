package dev.handofffence.testing;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One connection through a {@link WireProxy}. It owns the socket to the client and the socket to
 * the PostgreSQL server, and relays messages between them.
 */
final class WireConnection implements Closeable {

  private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

  private static final int ENCRYPTION_DECLINED = 'N';

  @FunctionalInterface
  private interface Relay {
    void run() throws IOException;
  }

  private final Socket client;
  private final Socket server = new Socket();
  private final WireThreads threads;
  private final WireFaults faults;
  private final WireCounters counters;
  private final WireRoundTrips roundTrips = new WireRoundTrips();
  private volatile int backendPid;

  /** The request after which the client has lost its side of the connection, if any. */
  private volatile @Nullable LateRequest late;

  WireConnection(Socket client, WireThreads threads, WireFaults faults, WireCounters counters) {
    this.client = client;
    this.threads = threads;
    this.faults = faults;
    this.counters = counters;
  }

  WireCount counts() {
    return counters.get();
  }

  boolean isBackend(int pid) {
    return backendPid == pid;
  }

  void setBackendPid(int pid) {
    backendPid = pid;
  }

  /** Relays messages until one side disconnects or the connection is reset. */
  void relay(InetSocketAddress address, Duration delay) throws ProtocolException {
    untilClosed(() -> serve(address, delay));
  }

  private void serve(InetSocketAddress address, Duration delay) throws IOException {
    client.setTcpNoDelay(true);
    WireReader requests = new WireReader(client.getInputStream());
    WireStartup startup = readStartup(requests);
    server.setTcpNoDelay(true);
    server.connect(address, CONNECT_TIMEOUT_MILLIS);
    try (OutputStream toServer = output(server, delay)) {
      startup.writeTo(toServer);
      toServer.flush();
      if (startup.isCancelRequest()) {
        server.getInputStream().transferTo(client.getOutputStream()); // waits for the disconnect
        return;
      }
      threads.start("wire-backend", () -> untilClosed(() -> relayResponses(delay)));
      new WireFrontend(this, faults, counters, roundTrips).relay(requests, toServer);
    }
  }

  /**
   * Reads the client's startup packet. Requests for encryption are declined, so that the proxy can
   * parse the messages that follow.
   */
  private WireStartup readStartup(WireReader requests) throws IOException {
    WireStartup startup = requests.nextStartup();
    while (startup.isEncryptionRequest()) {
      client.getOutputStream().write(ENCRYPTION_DECLINED);
      startup = requests.nextStartup();
    }
    if (!startup.isStartupMessage() && !startup.isCancelRequest()) {
      throw new ProtocolException("Expected a protocol 3 startup message, but received " + startup);
    }
    return startup;
  }

  private void relayResponses(Duration delay) throws IOException {
    WireBackend backend = new WireBackend(this, roundTrips);
    WireReader responses = new WireReader(server.getInputStream());
    try (OutputStream toClient = output(client, delay)) {
      backend.relay(responses, toClient);
    } catch (SocketException e) {
      if (late == null) {
        throw e;
      }
      // A notification was on its way to the client when that lost its side of the connection.
      backend.relay(responses, OutputStream.nullOutputStream());
    }
  }

  private OutputStream output(Socket socket, Duration delay) throws IOException {
    OutputStream out = socket.getOutputStream();
    return new BufferedOutputStream(delay.isZero() ? out : new DelayedOutput(out, delay, threads));
  }

  /**
   * Blocks at a simulated network fault until the test decides how to continue. After {@link
   * WireFault#release()}, this method returns normally. After {@link WireFault#cut()}, it resets
   * the connection and throws an exception.
   */
  void trigger(WireFault fault) throws SocketException {
    if (!fault.awaitDecision()) {
      reset();
      throw new SocketException("Connection reset by a fault at " + fault.point());
    }
  }

  /** Resets the client's socket, and sends the request when the test delivers it. */
  void deliverLate(LateRequest request, List<WireMessage> messages, OutputStream toServer)
      throws IOException {
    late = request;
    client.setSoLinger(true, 0);
    client.close();
    if (request.awaitDecision()) {
      for (WireMessage message : messages) {
        message.writeTo(toServer);
      }
      toServer.flush();
      request.awaitEnd();
    }
  }

  /** Consumes a message of the server, if there is no longer a client for it. */
  boolean takesLateResponse(WireMessage message) {
    LateRequest request = late;
    if (request == null) {
      return false;
    }
    if (message.type() == WireMessage.ERROR) {
      request.end(false);
    } else if (message.type() == WireMessage.READY_FOR_QUERY) {
      // The driver does not wait for the response to BEGIN, so an earlier one can still arrive.
      if (roundTrips.isResponseToCurrentRequest()) {
        request.end(true);
      }
      roundTrips.responseEnded();
    }
    return true;
  }

  private void untilClosed(Relay relay) throws ProtocolException {
    try {
      relay.run();
    } catch (ProtocolException e) {
      throw e;
    } catch (IOException e) {
      // The client or the server disconnected. The finally block disconnects the other side.
    } finally {
      close();
    }
  }

  /** Closes both sockets with a TCP reset. */
  private void reset() {
    for (Socket socket : List.of(client, server)) {
      try {
        socket.setSoLinger(true, 0);
      } catch (SocketException e) {
        // Already closed.
      }
    }
    close();
  }

  @Override
  public void close() {
    LateRequest request = late;
    if (request != null) {
      request.end(false);
    }
    for (Socket socket : List.of(client, server)) {
      try {
        socket.close();
      } catch (IOException e) {
        // The socket is unusable either way.
      }
    }
  }
}
