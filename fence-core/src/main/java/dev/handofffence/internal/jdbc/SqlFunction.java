package dev.handofffence.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/** A function that uses a JDBC connection and may throw {@link SQLException}. */
@FunctionalInterface
public interface SqlFunction<T> {

  T apply(Connection connection) throws SQLException;
}
