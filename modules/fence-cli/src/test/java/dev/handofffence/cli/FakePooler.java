package dev.handofffence.cli;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * A TCP proxy that looks like a connection pooler to {@code fence doctor}. Like PgBouncer, it sends
 * the client a made-up backend process ID instead of the real one. The doctor detects a pooler by
 * comparing the ID that it received with {@code pg_backend_pid()}.
 */
final class FakePooler implements AutoCloseable {

  /** The type of the PostgreSQL protocol message that contains the backend process ID. */
  private static final int BACKEND_KEY_DATA = 'K';

  private final ServerSocket listener;
  private final String host;
  private final int port;

  FakePooler(String host, int port) throws IOException {
    this.listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    this.host = host;
    this.port = port;
    start(this::accept);
  }

  int port() {
    return listener.getLocalPort();
  }

  private interface Relay {
    void run() throws IOException;
  }

  /** Starts a thread that exits when its connection closes. */
  private static void start(Relay relay) {
    Thread thread =
        new Thread(
            () -> {
              try {
                relay.run();
              } catch (IOException e) {
                // The socket was closed, so there is nothing left to relay.
              }
            });
    thread.setDaemon(true);
    thread.start();
  }

  private void accept() throws IOException {
    while (true) {
      Socket client = listener.accept();
      Socket server = new Socket(host, port);
      // Without TCP_NODELAY, each round trip would wait for a delayed acknowledgment.
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      start(
          () -> {
            client.getInputStream().transferTo(server.getOutputStream());
            server.close();
          });
      start(() -> relayResponses(server, client));
    }
  }

  private static void relayResponses(Socket server, Socket client) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(server.getInputStream()));
    DataOutputStream out = new DataOutputStream(client.getOutputStream());
    while (true) {
      int type = in.readUnsignedByte();
      int length = in.readInt();
      byte[] body = in.readNBytes(length - Integer.BYTES);
      if (type == BACKEND_KEY_DATA) {
        // Setting the most significant byte yields an ID that no real process has.
        body[0] = 1;
      }
      out.writeByte(type);
      out.writeInt(length);
      out.write(body);
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
