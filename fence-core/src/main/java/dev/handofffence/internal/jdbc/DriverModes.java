package dev.handofffence.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.postgresql.PGConnection;
import org.postgresql.jdbc.PreferQueryMode;

/** Detects driver options that prevent writes or multi-statement round trips. */
final class DriverModes {

  /** The modes in which a script is prepared on the server and sent with one Sync. */
  private static final Set<PreferQueryMode> SUPPORTED =
      Set.of(PreferQueryMode.EXTENDED, PreferQueryMode.EXTENDED_FOR_PREPARED);

  private DriverModes() {}

  /** Describes the first unsupported option. Needs no round trip. */
  static Optional<String> unsupported(Connection connection) throws SQLException {
    if (connection.isReadOnly()) {
      return Optional.of("readOnly=true is not supported; use a read-write connection");
    }
    if (!connection.isWrapperFor(PGConnection.class)) {
      return Optional.of("the connection does not use the PostgreSQL JDBC driver");
    }
    PGConnection driver = connection.unwrap(PGConnection.class);
    if (!SUPPORTED.contains(driver.getPreferQueryMode())) {
      return Optional.of(
          "preferQueryMode="
              + driver.getPreferQueryMode().value()
              + " is not supported; use extended or extendedForPrepared");
    } else if (driver.getPrepareThreshold() < 0) {
      return Optional.of("prepareThreshold=-1 is not supported; use 0 or a positive value");
    }
    return Optional.empty();
  }
}
