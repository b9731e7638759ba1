package dev.handofffence.test;

import org.postgresql.ds.common.BaseDataSource;

/**
 * An existing PostgreSQL server that the tests connect to. It keeps running afterward, and only the
 * databases that the tests created are dropped.
 */
record ExternalServer(String url) implements Server {

  /** The name of the system property or environment variable that contains the JDBC URL. */
  static final String SETTING = "FENCE_TEST_JDBC_URL";

  @Override
  public void configure(BaseDataSource source) {
    try {
      source.setUrl(url);
    } catch (IllegalArgumentException e) {
      // Omits the URL and the cause, because both may contain a password.
      throw new IllegalStateException(
          SETTING + " must look like jdbc:postgresql://host:5432/postgres?user=...&password=...");
    }
  }

  @Override
  public boolean isTemporary() {
    return false;
  }

  @Override
  public void stop() {
    // The tests do not own this server.
  }

  /** Omits the URL, which may contain a password. */
  @Override
  public String toString() {
    return "the server of " + SETTING;
  }
}
