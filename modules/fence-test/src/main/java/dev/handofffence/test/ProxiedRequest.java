package dev.handofffence.test;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;

/** A request that a {@link ProviderProxy} has read completely. */
final class ProxiedRequest implements ProviderProxy.Request {

  /** The methods that have no effect, according to RFC 9110 section 9.2.1. */
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  private final String method;
  private final URI uri;
  private final Headers headers;
  private final byte[] content;

  ProxiedRequest(HttpExchange exchange) throws IOException {
    this.method = exchange.getRequestMethod();
    this.uri = exchange.getRequestURI();
    this.headers = exchange.getRequestHeaders();
    this.content = exchange.getRequestBody().readAllBytes();
  }

  @Override
  public String method() {
    return method;
  }

  @Override
  public String path() {
    return uri.getRawPath();
  }

  @Override
  public Optional<String> query() {
    return Optional.ofNullable(uri.getRawQuery());
  }

  @Override
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.getFirst(name));
  }

  @Override
  public String body() {
    return new String(content, StandardCharsets.UTF_8);
  }

  Headers headers() {
    return headers;
  }

  byte[] content() {
    return content;
  }

  boolean isSafe() {
    return SAFE_METHODS.contains(method);
  }

  @Override
  public String toString() {
    return method + " " + path();
  }
}
