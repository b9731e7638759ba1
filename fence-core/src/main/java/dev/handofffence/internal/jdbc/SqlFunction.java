package dev.handofffence.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/** A function of a JDBC connection. */
@FunctionalInterface
public interface SqlFunction<T> {

  T apply(Connection connection) throws SQLException;
}
