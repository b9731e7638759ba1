package dev.handofffence.crash;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.ProviderLine;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The process that is killed or paused: runs passes of the pump and blocks where it was told to.
 *
 * <p>Tells where it is on its standard output, and is told to go on by a line on its standard
 * input.
 */
final class WorkerMain implements Stops {

  private final Stop stop;
  private final CountDownLatch goOn = new CountDownLatch(1);

  private WorkerMain(Stop stop) {
    this.stop = stop;
  }

  /**
   * Arguments: URL, store id, epoch, port of the provider, stop, number of passes, items of each.
   */
  public static void main(String[] arguments) throws InterruptedException {
    WorkerMain stops = new WorkerMain(Stop.valueOf(arguments[4]));
    ChildJvm.endWithParent(stops.goOn::countDown);
    StoreIdentity store =
        StoreIdentity.of(UUID.fromString(arguments[1]), UUID.fromString(arguments[2]));
    Worker.Builder worker =
        CrashFixture.worker(
            connections(arguments[0], DurableDatabase.RUNTIME),
            connections(arguments[0], DurableDatabase.DISPATCHER),
            store,
            new ProviderLine(Integer.parseInt(arguments[3])),
            stops);
    int maxJobs = Integer.parseInt(arguments[6]);
    for (int pass = 0; pass < Integer.parseInt(arguments[5]); pass++) {
      ChildJvm.print("ended " + worker.runOnce(maxJobs, Duration.ofMinutes(5)));
    }
    ChildJvm.print("at " + Stop.ENDED);
    new CountDownLatch(1).await();
  }

  @Override
  public void reach(Stop reached) throws InterruptedException {
    if (reached == stop) {
      ChildJvm.print("at " + reached);
      goOn.await();
    }
  }

  @Override
  public void refused(ProviderSafety safety, Problem problem) {
    ChildJvm.print("refused " + problem.code() + ' ' + safety);
  }

  private static DataSource connections(String url, String role) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    source.setUser(role);
    source.setPassword(DurableDatabase.PASSWORD);
    source.setApplicationName(WorkerProcess.APPLICATION);
    return source;
  }
}
