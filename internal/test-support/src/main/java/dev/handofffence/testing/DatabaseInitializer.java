package dev.handofffence.testing;

import java.sql.SQLException;
import javax.sql.DataSource;

/** Initializes a template database, for example by running migrations. */
@FunctionalInterface
public interface DatabaseInitializer {

  /**
   * Initializes the database. Must close all connections, or PostgreSQL cannot copy it.
   *
   * @param superuser a data source for the template
   * @throws SQLException on failure; the next request recreates the template
   */
  void initialize(DataSource superuser) throws SQLException;
}
