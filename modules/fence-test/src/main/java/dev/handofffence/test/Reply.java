package dev.handofffence.test;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** What a {@link ProviderProxy} does with a client that awaits its response. */
@FunctionalInterface
interface Reply {

  /** Closes the connection, as the server does with any exchange that ends without a response. */
  Reply NONE = client -> {};

  void sendTo(HttpExchange client) throws IOException, InterruptedException;

  /** A complete HTTP response. */
  final class Response implements Reply {

    private final int status;
    private final Map<String, List<String>> headers;
    private final byte[] body;

    Response(int status, Map<String, List<String>> headers, byte[] body) {
      this.status = status;
      this.headers = headers;
      this.body = body;
    }

    static Response of(int status, String contentType, String body) {
      return new Response(
          status,
          Map.of("Content-Type", List.of(contentType)),
          body.getBytes(StandardCharsets.UTF_8));
    }

    int status() {
      return status;
    }

    @Override
    public void sendTo(HttpExchange client) throws IOException {
      send(client, body.length);
    }

    /** Returns a reply that closes the connection in the middle of the body, if there is one. */
    Reply truncated() {
      return client -> {
        send(client, body.length / 2);
        if (body.length > 0) {
          throw new IOException("Makes the server close the connection");
        }
      };
    }

    private void send(HttpExchange client, int bytes) throws IOException {
      headers.forEach(client.getResponseHeaders()::put);
      client.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
      if (body.length > 0) {
        client.getResponseBody().write(body, 0, bytes);
        client.getResponseBody().flush();
      }
    }
  }
}
