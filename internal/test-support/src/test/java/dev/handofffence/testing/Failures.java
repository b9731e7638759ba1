package dev.handofffence.testing;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.SQLException;
import org.junit.jupiter.api.function.Executable;

/** Assertions for JDBC calls that are expected to fail. */
final class Failures {

  private Failures() {}

  /** Asserts that the call throws an {@link SQLException}. Returns the exception's SQLSTATE. */
  static String sqlState(Executable failing) {
    return assertThrows(SQLException.class, failing).getSQLState();
  }
}
