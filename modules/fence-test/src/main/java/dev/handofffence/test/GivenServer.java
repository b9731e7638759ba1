package dev.handofffence.test;

import org.postgresql.ds.common.BaseDataSource;

/** A server that runs anyway: only the databases that are created here are dropped. */
record GivenServer(String url) implements Server {

  static final String SETTING = "FENCE_TEST_JDBC_URL";

  @Override
  public void configure(BaseDataSource source) {
    try {
      source.setUrl(url);
    } catch (IllegalArgumentException e) {
      // Without the URL and without the cause, which names it: it may hold a password.
      throw new IllegalStateException(
          SETTING + " must look like jdbc:postgresql://host:5432/postgres?user=...&password=...");
    }
  }

  @Override
  public boolean isThrownAway() {
    return false;
  }

  @Override
  public void stop() {
    // It goes on running.
  }

  /** Without the URL, which may hold a password. */
  @Override
  public String toString() {
    return "the server of " + SETTING;
  }
}
