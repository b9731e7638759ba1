package dev.handofffence.testing;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps a connection's prepared statements and portals to their SQL text. Not thread-safe. */
final class WireStatements {

  private final Map<String, String> statements = new HashMap<>();
  private final Map<String, String> portals = new HashMap<>();

  /** Processes a message and returns the SQL that it executes, or null. */
  @Nullable String executedBy(WireMessage request) {
    switch (request.type()) {
      case WireMessage.PARSE -> statements.put(request.text(0), request.text(1));
      case WireMessage.BIND -> bind(request.text(0), request.text(1));
      case WireMessage.CLOSE -> close(request.text(0));
      case WireMessage.EXECUTE -> {
        return portals.get(request.text(0));
      }
      case WireMessage.QUERY -> {
        return request.text(0);
      }
      default -> {
        // Other messages do not affect statements.
      }
    }
    return null;
  }

  private void bind(String portal, String statement) {
    String text = statements.get(statement);
    if (text == null) {
      portals.remove(portal); // unknown to the server, or created with PREPARE
    } else {
      portals.put(portal, text);
    }
  }

  /** Handles a Close message, whose body is S (statement) or P (portal) followed by the name. */
  private void close(String target) {
    Map<String, String> texts = target.startsWith("S") ? statements : portals;
    texts.remove(target.substring(1));
  }
}
