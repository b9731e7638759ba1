package dev.handofffence.console;

/**
 * Threads that run their task again after an {@link OutOfMemoryError}, which any allocation can
 * throw while another thread has filled the heap. This is a thread group, because the JDK's HTTP
 * server takes no thread factory. Its dispatcher joins the group of the thread that starts it.
 */
final class RestartingThreads extends ThreadGroup {
  private static final String NAME = "handoff-fence-console";
  private static final long RESTART_DELAY_MILLIS = 100;

  private RestartingThreads() {
    super(NAME);
  }

  static Thread start(Runnable task) {
    Thread thread = new Thread(new RestartingThreads(), task, NAME);
    thread.start();
    return thread;
  }

  /** Runs on the failed thread, which stays alive until this method returns. */
  @Override
  @SuppressWarnings("DoNotCall") // there is no memory for another thread
  public void uncaughtException(Thread thread, Throwable failure) {
    if (!(failure instanceof OutOfMemoryError)) {
      super.uncaughtException(thread, failure);
      return;
    }
    while (true) {
      try {
        Thread.sleep(RESTART_DELAY_MILLIS);
        thread.run();
        return;
      } catch (OutOfMemoryError e) {
        // The heap is still full.
      } catch (InterruptedException e) {
        thread.interrupt();
        return;
      }
    }
  }
}
