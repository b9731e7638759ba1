package dev.handofffence.testing;

import java.sql.SQLException;
import javax.sql.DataSource;

/** Initializes a template database, for example by running migrations. */
@FunctionalInterface
public interface DatabaseInitializer {

  /**
   * Initializes the template. The method must close every connection that it opens, because
   * PostgreSQL cannot copy a database that is in use.
   *
   * @param superuser a data source for the template
   * @throws SQLException if initialization fails; the template is then created again when a test
   *     next needs it
   */
  void initialize(DataSource superuser) throws SQLException;
}
