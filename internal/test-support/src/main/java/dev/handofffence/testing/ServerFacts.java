package dev.handofffence.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/**
 * Records properties of a test server, such as its version and timeouts, so that a rail can include
 * them in its report. The system property {@code fence.facts} names the output directory. If that
 * property is not set, nothing is written. Each line is {@code name=value}, without escapes.
 */
final class ServerFacts {

  static final String FOLDER_PROPERTY = "fence.facts";

  private static final List<String> TIMEOUTS =
      List.of("lock_timeout", "statement_timeout", "idle_in_transaction_session_timeout");

  private static final AtomicInteger SERVER_COUNT = new AtomicInteger();

  private final Map<String, String> facts = new TreeMap<>();
  private final String name =
      "server-" + ProcessHandle.current().pid() + "-" + SERVER_COUNT.incrementAndGet() + ".txt";

  synchronized void record(Map<String, String> properties) {
    facts.putAll(properties);
    write();
  }

  /**
   * Records the timeouts of a role's sessions, and where each value was configured ({@code
   * pg_settings.source}).
   */
  synchronized void recordTimeouts(DataSource role) {
    if (!isEnabled() || facts.containsKey(TIMEOUTS.get(0))) {
      return;
    }
    Map<String, String> timeouts = new HashMap<>();
    try (var connection = role.getConnection();
        var query =
            connection.prepareStatement(
                "SELECT current_setting(name) || ' (' || source || ' of ' || session_user || ')'"
                    + " FROM pg_settings WHERE name = ?")) {
      for (String name : TIMEOUTS) {
        query.setString(1, name);
        try (var row = query.executeQuery()) {
          row.next();
          timeouts.put(name, row.getString(1));
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    record(timeouts);
  }

  private void write() {
    if (!isEnabled()) {
      return;
    }
    Path file = Path.of(System.getProperty(FOLDER_PROPERTY), name);
    try {
      Files.createDirectories(file.getParent());
      Files.write(
          file, facts.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isEnabled() {
    return !System.getProperty(FOLDER_PROPERTY, "").isEmpty();
  }
}
