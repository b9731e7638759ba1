package dev.handofffence.console;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Answer to the browser. The server sends all headers as they are: they are part of the console's
 * safety.
 */
public final class ConsoleResponse {

  /** No script runs, whatever a payload holds, and no other page can frame or send these. */
  private static final Map<String, String> SAFETY =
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

  private ConsoleResponse(int status, Map<String, String> headers, byte[] body) {
    this.status = status;
    this.headers = headers;
    this.body = body;
  }

  public int status() {
    return status;
  }

  public Map<String, String> headers() {
    return Collections.unmodifiableMap(headers);
  }

  /** Returns the bytes to send; not a copy. */
  public byte[] body() {
    return body;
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

  /** Sends the browser to a page, so that its reload repeats nothing. */
  static ConsoleResponse redirect(String location) {
    ConsoleResponse empty = of(303, "text/plain", "no-store", new byte[0]);
    empty.headers.put("Location", location);
    return empty;
  }

  private static ConsoleResponse of(int status, String type, String caching, byte[] body) {
    Map<String, String> headers = new LinkedHashMap<>(SAFETY);
    headers.put("Content-Type", type);
    headers.put("Cache-Control", caching);
    return new ConsoleResponse(status, headers, body);
  }
}
