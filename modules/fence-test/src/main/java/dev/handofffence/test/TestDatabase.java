package dev.handofffence.test;

import javax.sql.DataSource;

/**
 * The temporary database of a test class, with one connection pool per role. If the test does not
 * use restricted roles, there is only one role, and the three data sources are the same pool.
 *
 * @param application connects as the runtime role, which also owns the application's tables
 * @param dispatcher connects as the role that polls for jobs
 * @param owner connects as the role that owns the library's schema
 * @param drop closes the pools and drops the database
 */
record TestDatabase(
    DataSource application, DataSource dispatcher, DataSource owner, Runnable drop) {

  void close() {
    drop.run();
  }
}
