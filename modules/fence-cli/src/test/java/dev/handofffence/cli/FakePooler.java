package dev.handofffence.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * A TCP proxy that looks like a connection pooler to {@code fence doctor}. Like PgBouncer, it sends
 * the client a made-up backend process ID instead of the real one. The doctor detects a pooler by
 * comparing the ID that it received with {@code pg_backend_pid()}. The proxy can also withhold the
 * startup parameter {@code options}, and replace statements.
 */
final class FakePooler implements AutoCloseable {

  /** What happens to the startup parameter {@code options}. */
  enum Options {
    FORWARDED,
    /** Every option except {@code role} takes effect, as on PostgreSQL 16.5 and 17.1. */
    ROLE_IGNORED,
    DROPPED,
    REFUSED
  }

  private static final int PARSE = 'P';
  private static final Pattern OPTIONS = Pattern.compile("(?<=\0)options\0[^\0]*\0");

  /** The type of the PostgreSQL protocol message that contains the backend process ID. */
  private static final int BACKEND_KEY_DATA = 'K';

  private final ServerSocket listener;
  private final Map<String, String> direct;
  private final Options options;
  private final List<CompletableFuture<Void>> clients = new CopyOnWriteArrayList<>();
  private final UnaryOperator<String> statements;

  /** Starts a proxy for the server that the CLI's environment variables name. */
  FakePooler(Map<String, String> direct, Options options, UnaryOperator<String> statements)
      throws IOException {
    this.options = options;
    this.statements = statements;
    this.listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    this.direct = direct;
    start(this::accept);
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Returns the environment variables that make the CLI connect through this proxy. */
  Map<String, String> environment() {
    Map<String, String> pooled = new HashMap<>(direct);
    pooled.putAll(
        Map.of("PGHOST", "localhost", "PGPORT", String.valueOf(port()), "PGSSLMODE", "disable"));
    return pooled;
  }

  /** Returns a future for each connection so far, which completes when the client has left. */
  List<CompletableFuture<Void>> clients() {
    return List.copyOf(clients);
  }

  private interface Relay {
    void run() throws IOException;
  }

  /** Starts a thread that exits when its connection closes. */
  private static void start(Relay relay) {
    Thread thread =
        new Thread(() -> {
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
      Socket server = new Socket(direct.get("PGHOST"), Integer.parseInt(direct.get("PGPORT")));
      // Without TCP_NODELAY, each round trip would wait for a delayed acknowledgment.
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      CompletableFuture<Void> left = new CompletableFuture<>();
      clients.add(left);
      start(() -> {
        try (server) {
          relayRequests(client, server);
        } finally {
          left.complete(null);
        }
      });
      start(() -> relayResponses(server, client));
    }
  }

  /** The client must not ask for TLS. */
  private void relayRequests(Socket client, Socket server) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(server.getOutputStream()));
    String startup = readBody(in);
    if (options == Options.REFUSED && OPTIONS.matcher(startup).find()) {
      DataOutputStream response = new DataOutputStream(client.getOutputStream());
      response.writeByte('E');
      writeBody(response, "SFATAL\0C08P01\0Munsupported startup parameter: options\0\0");
      return;
    }
    if (options == Options.ROLE_IGNORED) {
      startup = startup.replace("-c role=", "-c ignored.role=");
    }
    writeBody(out, options == Options.DROPPED ? OPTIONS.matcher(startup).replaceAll("") : startup);
    while (true) {
      int type = in.readUnsignedByte();
      String body = readBody(in);
      if (type == PARSE) {
        String[] parts = body.split("\0", 3); // the name, the text and the parameters' types
        body = String.join("\0", parts[0], statements.apply(parts[1]), parts[2]);
      }
      out.writeByte(type);
      writeBody(out, body);
    }
  }

  private static String readBody(DataInputStream in) throws IOException {
    return new String(in.readNBytes(in.readInt() - Integer.BYTES), ISO_8859_1);
  }

  private static void writeBody(DataOutputStream out, String body) throws IOException {
    out.writeInt(Integer.BYTES + body.length());
    out.writeBytes(body);
    out.flush();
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
