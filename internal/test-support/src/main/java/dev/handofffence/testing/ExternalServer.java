package dev.handofffence.testing;

import java.util.Map;
import org.postgresql.ds.common.BaseDataSource;

/**
 * An existing PostgreSQL server that tests reach through {@code FENCE_TEST_JDBC_URL}. Tests create
 * and drop their own databases on it, but never start or stop it.
 */
record ExternalServer(String url) implements Server {

  static final String SETTING = "FENCE_TEST_JDBC_URL";

  @Override
  public void configure(BaseDataSource source) {
    try {
      source.setUrl(url);
    } catch (IllegalArgumentException e) {
      // Omit the URL and the cause: both may contain a password.
      throw new IllegalStateException(
          SETTING + " must look like jdbc:postgresql://host:5432/postgres?user=...&password=...");
    }
  }

  @Override
  public Map<String, String> facts() {
    return Map.of("kind", "external");
  }

  @Override
  public boolean isDisposable() {
    return false;
  }

  @Override
  public void close() {
    // The server is managed externally.
  }

  /** Describes the server without its URL, which may contain a password. */
  @Override
  public String toString() {
    return "the server of " + SETTING;
  }
}
