package dev.handofffence.test;

import javax.sql.DataSource;

/**
 * A database that is dropped after use, with one pool for each login.
 *
 * @param application accepts and runs Work, and owns the tables of the application
 * @param dispatcher looks for Work; the same as the application's unless logins are restricted
 * @param owner owns the library's schema; the same as the application's unless logins are
 *     restricted
 */
record TestDatabase(
    DataSource application, DataSource dispatcher, DataSource owner, Runnable drop) {

  void close() {
    drop.run();
  }
}
