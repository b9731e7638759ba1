package dev.handofffence.test;

import dev.handofffence.test.Reply.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The application's stub of a provider, to which a {@link ProviderProxy} forwards requests. */
final class Stub {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The headers that describe one connection or its framing (RFC 9110 section 7.6.1). */
  private static final List<String> CONNECTION_HEADERS =
      List.of(
          "Connection",
          "Content-Length",
          "Expect",
          "Host",
          "HTTP2-Settings",
          "Keep-Alive",
          "Proxy-Connection",
          "TE",
          "Trailer",
          "Transfer-Encoding",
          "Upgrade");

  private final String url;
  private final HttpClient http;

  Stub(String url) {
    if (!url.matches("https?://[^?#]+") || URI.create(url).getHost() == null) {
      throw new IllegalArgumentException(
          "stubUrl must be a base URL such as http://localhost:8089, but was " + url);
    }
    this.url = url.replaceFirst("/$", "");
    this.http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();
  }

  /** Returns the stub's response. A redirect to the stub is changed to lead through the proxy. */
  Response forward(ProxiedRequest request, String proxyUrl) {
    String target = url + request.path() + request.query().map(query -> "?" + query).orElse("");
    HttpRequest.Builder copy =
        HttpRequest.newBuilder(URI.create(target))
            .timeout(TIMEOUT)
            .method(request.method(), HttpRequest.BodyPublishers.ofByteArray(request.content()));
    endToEnd(request.headers())
        .forEach((name, values) -> values.forEach(value -> copy.header(name, value)));
    try {
      var response = http.send(copy.build(), HttpResponse.BodyHandlers.ofByteArray());
      Map<String, List<String>> headers = endToEnd(response.headers().map());
      headers.computeIfPresent(
          "Location", (name, values) -> List.of(values.get(0).replace(url, proxyUrl)));
      return new Response(response.statusCode(), headers, response.body());
    } catch (IOException e) {
      throw new UncheckedIOException("The stub at " + url + " did not answer " + request, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("The proxy was closed during " + request, e);
    }
  }

  private static Map<String, List<String>> endToEnd(Map<String, List<String>> headers) {
    Map<String, List<String>> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    copy.putAll(headers);
    CONNECTION_HEADERS.forEach(copy::remove);
    return copy;
  }
}
