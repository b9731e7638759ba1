package dev.handofffence.benchmarks;

import javax.sql.DataSource;

/**
 * The connection pools of a trial.
 *
 * @param owner prepares and verifies the trial
 * @param application runs the jobs
 * @param dispatcher lets a Handoff Fence worker find the jobs of all scopes
 */
record Pools(DataSource owner, DataSource application, DataSource dispatcher) {

  /** Uses the schema owner's pool for everything. */
  static Pools of(DataSource owner) {
    return new Pools(owner, owner, owner);
  }
}
