package dev.handofffence.httpclient5;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;

import dev.handofffence.testing.SelfSignedServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A bank without idempotency keys. It makes a transfer as soon as it has read the headers of a
 * request to {@code /transfers} that is not a GET, whatever it then answers.
 */
final class Bank implements AutoCloseable {

  /** Closes the connection instead of answering. */
  static final String DROP = "drop";

  /** Also stops listening. */
  static final String CRASH = "crash";

  /** Waits until the client gives up. */
  static final String SILENCE = "silence";

  /** How a server ends a connection on which no request arrives. */
  enum HangUp {
    CLOSE,
    /** Without the notice that TLS asks for. */
    CLOSE_TCP,
    RESET,
    /** Sends a 408 first, as RFC 9110 section 15.5.9 allows. */
    TIMEOUT_RESPONSE
  }

  /** Without TLS, both sockets are the same. */
  private record Connection(Socket tcp, Socket socket, Thread reader) {}

  final AtomicInteger transfers = new AtomicInteger();
  final List<String> headers = new CopyOnWriteArrayList<>();

  /** Gets a permit for each transfer. */
  final Semaphore transferred = new Semaphore(0);

  /** Gets a permit for each connection that a client has reset. */
  final Semaphore resets = new Semaphore(0);

  private final Queue<String> answers = new ConcurrentLinkedQueue<>();
  private final List<Connection> connections = new CopyOnWriteArrayList<>();
  private final ServerSocket listener;
  private final Thread acceptor = new Thread(this::accept);
  private final @Nullable SelfSignedServer certificate;

  Bank() {
    this(null);
  }

  Bank(@Nullable SelfSignedServer certificate) {
    this.certificate = certificate;
    try {
      listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    acceptor.start();
  }

  String url() {
    return (certificate == null ? "http://127.0.0.1:" : "https://localhost:")
        + listener.getLocalPort();
  }

  /** Plans the answers to the next requests: a status, and headers after a {@code |}. */
  void answer(String... planned) {
    answers.addAll(List.of(planned));
  }

  /** Waits until a number of connections have been accepted. A reset can prevent an accept. */
  void awaitConnections(int count) {
    await()
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> connections.size() >= count);
  }

  /** Closes every connection without notice, as a server does after its idle timeout. */
  void closeConnections() throws IOException {
    for (Connection connection : connections) {
      if (!connection.socket.isClosed()) {
        connection.socket.shutdownOutput();
      }
    }
  }

  /** Ends a connection. The first one has the number 1. */
  void hangUp(int number, HangUp how) throws IOException, InterruptedException {
    awaitConnections(number);
    Connection connection = connections.get(number - 1);
    switch (how) {
      case TIMEOUT_RESPONSE -> {
        String response = "HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n";
        connection.socket.getOutputStream().write(response.getBytes(ISO_8859_1));
      }
      case CLOSE -> connection.socket.shutdownOutput();
      case RESET -> connection.tcp.setSoLinger(true, 0);
      default -> {}
    }
    connection.tcp.close();
    connection.reader.join(); // the socket is open until read() has returned
  }

  @Override
  public void close() throws IOException {
    listener.close();
    try {
      acceptor.join(); // the port is open until accept() has returned
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    for (Connection connection : connections) {
      connection.tcp.close();
    }
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket tcp = listener.accept();
        Socket socket =
            certificate == null
                ? tcp
                : certificate.tls().getSocketFactory().createSocket(tcp, null, true);
        Thread reader = new Thread(() -> serve(socket));
        connections.add(new Connection(tcp, socket, reader));
        reader.start();
      } catch (IOException expected) {
        // The bank was closed, or the client has already reset the connection.
      }
    }
  }

  private void serve(Socket connection) {
    try (connection) {
      var in = new BufferedReader(new InputStreamReader(connection.getInputStream(), ISO_8859_1));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (connection.isOutputShutdown() || !respond(line, in, connection)) {
          return;
        }
      }
    } catch (IOException e) {
      resets.release();
    }
  }

  private boolean respond(String request, BufferedReader in, Socket connection) throws IOException {
    int length = 0;
    boolean isChunked = false;
    for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
      String header = line.toLowerCase(Locale.ROOT);
      headers.add(header);
      isChunked |= header.equals("transfer-encoding: chunked");
      length =
          header.startsWith("content-length: ") ? Integer.parseInt(line.substring(16)) : length;
    }
    boolean isGet = request.startsWith("GET ");
    if (!isGet && request.contains(" /transfers")) {
      transfers.incrementAndGet();
      transferred.release();
    }
    in.skip(length);
    for (String line = isChunked ? in.readLine() : null; line != null; line = in.readLine()) {
      if (line.isEmpty()) {
        break;
      }
    }
    String answer = answers.isEmpty() ? "200" : answers.remove();
    if (answer.equals(CRASH)) {
      close();
    } else if (answer.equals(SILENCE)) {
      in.read();
    } else if (!answer.equals(DROP)) {
      String[] parts = answer.split("\\|", 2);
      String transfer = "{\"id\":\"tr_1\"}";
      String body = isGet ? "[" + (transfers.get() > 0 ? transfer : "") + "]" : transfer;
      String response =
          "HTTP/1.1 %s Status\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s\r\n%s"
              .formatted(parts[0], body.length(), parts.length > 1 ? parts[1] + "\r\n" : "", body);
      connection.getOutputStream().write(response.getBytes(ISO_8859_1));
      return true;
    }
    return false;
  }
}
