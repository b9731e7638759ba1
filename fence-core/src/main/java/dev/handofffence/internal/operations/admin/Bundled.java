package dev.handofffence.internal.operations.admin;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Reads the SQL scripts in the library's jar. */
final class Bundled {

  private Bundled() {}

  /** Takes a path below the directory {@code durable}. */
  static String read(String path) {
    String resource = "/durable/" + path;
    try (InputStream script = Bundled.class.getResourceAsStream(resource)) {
      if (script == null) {
        throw new IllegalStateException("Missing class path resource " + resource);
      }
      return new String(script.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
