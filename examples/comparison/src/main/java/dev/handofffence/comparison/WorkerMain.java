package dev.handofffence.comparison;

import com.github.kagkarlsson.scheduler.Scheduler;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.time.Duration;

/**
 * A worker process that runs both Handoff Fence and db-scheduler. Killing or freezing the process
 * therefore affects both libraries at the same instant.
 */
public final class WorkerMain {

  /**
   * How long a worker can be unresponsive before it loses its jobs to another worker. Applies to
   * both libraries.
   */
  static final Duration LEASE = Duration.ofSeconds(8);

  static final String READY = "ready";

  private WorkerMain() {}

  /**
   * Starts both libraries, and shuts them down gracefully when a byte arrives on standard input. If
   * the parent process exits, this process halts immediately.
   *
   * @param args the JDBC URL, the provider's URL, and the number of threads per library
   */
  public static void main(String[] args) throws IOException {
    Thread.currentThread()
        .setUncaughtExceptionHandler(
            (thread, failure) -> {
              failure.printStackTrace();
              Runtime.getRuntime().halt(1);
            });
    ProviderClient provider = new ProviderClient(args[1]);
    int threads = Integer.parseInt(args[2]);
    Worker worker = FencedCharge.start(PaymentDatabase.pool(args[0]), provider, threads);
    Scheduler scheduler = DbSchedulerTasks.start(PaymentDatabase.pool(args[0]), provider, threads);
    System.out.println(READY);
    if (System.in.read() != -1) {
      worker.close();
      scheduler.stop();
    }
    Runtime.getRuntime().halt(0);
  }
}
