package dev.handofffence.crash;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.ProviderClient;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The main class of the worker process that crash tests kill or pause. It prints its progress,
 * blocks at a breakpoint and resumes when it reads a line from standard input.
 */
final class WorkerMain implements Breakpoints {

  private final Breakpoint breakpoint;
  private final CountDownLatch resume = new CountDownLatch(1);

  private WorkerMain(Breakpoint breakpoint) {
    this.breakpoint = breakpoint;
  }

  /**
   * Runs the worker. The arguments are the JDBC URL, the epoch, the provider's port, the
   * breakpoint, the number of {@code runOnce} calls and the maximum number of jobs per call.
   */
  public static void main(String[] arguments) throws InterruptedException {
    WorkerMain breakpoints = new WorkerMain(Breakpoint.valueOf(arguments[3]));
    ChildJvm.exitWithParent(breakpoints.resume::countDown);
    UUID epoch = UUID.fromString(arguments[1]);
    Worker.Builder worker =
        CrashFixture.worker(
            dataSource(arguments[0], DurableDatabase.RUNTIME),
            dataSource(arguments[0], DurableDatabase.DISPATCHER),
            epoch,
            new ProviderClient(Integer.parseInt(arguments[2])),
            breakpoints);
    int maxJobs = Integer.parseInt(arguments[5]);
    for (int run = 0; run < Integer.parseInt(arguments[4]); run++) {
      ChildJvm.print("ended " + worker.runOnce(maxJobs, Duration.ofMinutes(5)));
    }
    ChildJvm.print("at " + Breakpoint.FINISHED);
    new CountDownLatch(1).await();
  }

  @Override
  public void reach(Breakpoint reached) throws InterruptedException {
    if (reached == breakpoint) {
      ChildJvm.print("at " + reached);
      resume.await();
    }
  }

  @Override
  public void refused(ProviderSafety safety, Problem problem) {
    ChildJvm.print("refused " + problem.code() + ' ' + safety);
  }

  private static DataSource dataSource(String url, String role) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    source.setUser(role);
    source.setPassword(DurableDatabase.PASSWORD);
    source.setApplicationName(WorkerProcess.APPLICATION);
    return source;
  }
}
