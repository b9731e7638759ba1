package dev.handofffence.crash;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import java.util.List;

/** Controls a worker in a child JVM. */
final class WorkerProcess implements AutoCloseable {

  /** The {@code application_name} that identifies the worker's database sessions. */
  static final String APPLICATION = "fence-it-worker";

  private final DurableDatabase database;
  private final ChildJvm child;

  private WorkerProcess(DurableDatabase database, ChildJvm child) {
    this.database = database;
    this.child = child;
  }

  /**
   * Starts a worker whose attempts block at the breakpoint.
   *
   * @param runs how many times the worker calls {@code runOnce}
   * @param maxJobs the maximum number of jobs per call
   */
  static WorkerProcess start(CrashFixture fixture, Breakpoint breakpoint, int runs, int maxJobs) {
    return new WorkerProcess(
        fixture.store.database,
        ChildJvm.start(
            WorkerMain.class,
            fixture.store.database.jdbcUrl(),
            fixture.store.database.queryValue("SELECT active_epoch FROM durable.store"),
            Integer.toString(fixture.provider.port()),
            breakpoint.name(),
            Integer.toString(runs),
            Integer.toString(maxJobs)));
  }

  /** Waits for the next line of output. */
  String next() {
    return child.next();
  }

  /** Waits for the next lines of output and returns them sorted. */
  List<String> next(int count) {
    return child.next(count);
  }

  /** Pauses the process with SIGSTOP. */
  void pause() {
    child.pause();
  }

  /** Resumes the process and disables the breakpoint. */
  void resume() {
    child.send("resume");
    child.resume();
  }

  /**
   * Kills the process and waits until its database sessions have ended and released their locks.
   */
  void kill() {
    child.kill();
    Waits.until(
        database,
        "SELECT count(*) = 0 FROM pg_stat_activity WHERE datname = current_database()"
            + " AND application_name = '"
            + APPLICATION
            + "'");
  }

  @Override
  public void close() {
    kill();
  }
}
