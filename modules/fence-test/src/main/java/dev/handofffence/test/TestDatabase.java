package dev.handofffence.test;

import javax.sql.DataSource;

/**
 * The temporary database of a test class, with one connection pool per role. Without restricted
 * roles, all roles share one pool.
 *
 * @param application enqueues and runs jobs, and owns the application's tables
 * @param dispatcher polls for jobs
 * @param owner owns the library's schema
 * @param drop closes the pools and drops the database
 */
record TestDatabase(
    DataSource application, DataSource dispatcher, DataSource owner, Runnable drop) {

  void close() {
    drop.run();
  }
}
