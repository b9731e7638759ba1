package dev.handofffence.internal.thread;

import java.util.concurrent.Executor;

/**
 * Sends each query cancel request on a new daemon thread, so that canceling a token never blocks on
 * the database. Requests are too rare to need a pool.
 */
public enum QueryCanceler implements Executor {
  INSTANCE;

  @Override
  public void execute(Runnable task) {
    Thread thread = new Thread(task, "handoff-fence-cancel");
    thread.setDaemon(true);
    thread.start();
  }
}
