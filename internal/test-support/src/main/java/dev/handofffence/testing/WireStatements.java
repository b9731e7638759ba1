package dev.handofffence.testing;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the SQL text of one connection's prepared statements, so that a {@link WireProxy} knows
 * which SQL each message executes. This class is not thread-safe.
 *
 * <p>In the PostgreSQL protocol, only the Parse message of a prepared statement contains its SQL. A
 * Bind message then creates a portal, which is the statement with its parameter values. The Execute
 * message names only that portal.
 */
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
      // The statement does not exist, or it was created with the SQL command PREPARE.
      portals.remove(portal);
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
