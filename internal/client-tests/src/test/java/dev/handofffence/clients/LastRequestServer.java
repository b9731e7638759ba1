package dev.handofffence.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Locale;

/** A provider that takes one request, and then refuses connections. It also grants tokens. */
final class LastRequestServer implements AutoCloseable {

  private static final String CLOSE = "close";
  private static final String RESET = "reset";

  /** What the provider can do after that request. */
  static final List<String> ANSWERS =
      List.of(CLOSE, RESET, "503 Unavailable", "303 See Other", "307 Temporary Redirect");

  private static final String TOKEN =
      "{\"access_token\":\"t\",\"token_type\":\"Bearer\",\"expires_in\":32400}";

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final String answer;
  private final String body;
  private volatile boolean hasTakenARequest;

  LastRequestServer(String answer, String body) throws IOException {
    this.answer = answer;
    this.body = body;
    Thread thread = new Thread(this::serve, "provider");
    thread.setDaemon(true);
    thread.start();
  }

  String url() {
    return "http://localhost:" + server.getLocalPort();
  }

  boolean hasTakenARequest() {
    return hasTakenARequest;
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket client = server.accept()) {
        if (readRequest(client).contains("/oauth2/token")) {
          respond(client, "200 OK", TOKEN);
          continue;
        }
        hasTakenARequest = true;
        server.close();
        if (answer.equals(RESET)) {
          client.setSoLinger(true, 0);
        } else if (!answer.equals(CLOSE)) {
          respond(client, answer, body);
        }
      } catch (IOException e) {
        return; // the test has ended
      }
    }
  }

  /** Reads a whole request, and returns its first line. */
  private static String readRequest(Socket client) throws IOException {
    var in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
    List<String> head = in.lines().takeWhile(line -> !line.isEmpty()).toList();
    for (String header : head) {
      if (header.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
        long length = Long.parseLong(header.substring(header.indexOf(':') + 1).strip());
        if (in.skip(length) < length) {
          throw new IOException("The request is incomplete");
        }
      }
    }
    return head.get(0);
  }

  private void respond(Socket client, String status, String body) throws IOException {
    String response =
        String.join(
            "\r\n",
            "HTTP/1.1 " + status,
            "Location: " + url() + "/elsewhere",
            "Connection: close",
            "Content-Type: application/json",
            "Content-Length: " + body.length(),
            "",
            body);
    client.getOutputStream().write(response.getBytes(ISO_8859_1));
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
