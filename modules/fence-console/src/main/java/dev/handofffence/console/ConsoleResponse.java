package dev.handofffence.console;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response. The server must send all headers unchanged, since they include security headers
 * such as {@code Content-Security-Policy}.
 */
public final class ConsoleResponse {

  /** Blocks scripts, framing and cross-origin access. */
  private static final Map<String, String> SECURITY_HEADERS =
      Map.of(
          "Content-Security-Policy",
          "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self';"
              + " frame-ancestors 'none'; base-uri 'none'",
          "X-Content-Type-Options",
          "nosniff",
          "X-Frame-Options",
          "DENY",
          "Referrer-Policy",
          "same-origin",
          "Cross-Origin-Opener-Policy",
          "same-origin",
          "Cross-Origin-Resource-Policy",
          "same-origin");

  private final int status;
  private final Map<String, String> headers;
  private final byte[] body;
  private final @Nullable String refusal;

  private ConsoleResponse(
      int status, Map<String, String> headers, byte[] body, @Nullable String refusal) {
    this.refusal = refusal;
    this.status = status;
    this.headers = headers;
    this.body = body;
  }

  /** {@return the HTTP status code} */
  public int status() {
    return status;
  }

  /** {@return the response headers} */
  public Map<String, String> headers() {
    return Collections.unmodifiableMap(headers);
  }

  /** {@return the response body, which is not copied} */
  public byte[] body() {
    return body;
  }

  /** Returns a copy that may run the one script {@link AutoRefresh#SCRIPT}. */
  ConsoleResponse allowingAutoRefresh() {
    String name = "Content-Security-Policy";
    return with(name, headers.get(name) + "; script-src " + AutoRefresh.SOURCE);
  }

  /**
   * Returns a copy that the browser may keep for its Back button. It would otherwise ask to submit
   * the form again that has led to this page.
   */
  ConsoleResponse keptInHistory() {
    return with("Cache-Control", "private, no-cache");
  }

  private ConsoleResponse with(String header, String value) {
    Map<String, String> all = new LinkedHashMap<>(headers);
    all.put(header, value);
    return new ConsoleResponse(status, all, body, refusal);
  }

  /** Returns a copy that is logged as a refused request. */
  ConsoleResponse refusedBecause(String reason) {
    return new ConsoleResponse(status, headers, body, reason);
  }

  Optional<String> refusal() {
    return Optional.ofNullable(refusal);
  }

  static ConsoleResponse forbidden(String reason) {
    return of(
        403, "text/plain; charset=utf-8", "no-store", reason.getBytes(StandardCharsets.UTF_8));
  }

  static ConsoleResponse page(int status, Html page) {
    return of(
        status,
        "text/html; charset=utf-8",
        "no-store",
        page.markup().getBytes(StandardCharsets.UTF_8));
  }

  static ConsoleResponse asset(String type, byte[] body) {
    return of(200, type, "max-age=3600", body);
  }

  /** Redirects with status 303, so that a reload does not resubmit the form. */
  static ConsoleResponse redirect(String location) {
    ConsoleResponse empty = of(303, "text/plain", "no-store", new byte[0]);
    empty.headers.put("Location", location);
    return empty;
  }

  private static ConsoleResponse of(int status, String type, String caching, byte[] body) {
    Map<String, String> headers = new LinkedHashMap<>(SECURITY_HEADERS);
    headers.put("Content-Type", type);
    headers.put("Cache-Control", caching);
    return new ConsoleResponse(status, headers, body, null);
  }
}
