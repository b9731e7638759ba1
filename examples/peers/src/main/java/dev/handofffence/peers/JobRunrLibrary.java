package dev.handofffence.peers;

import static org.jobrunr.server.BackgroundJobServerConfiguration.usingStandardBackgroundJobServerConfiguration;
import static org.jobrunr.server.configuration.BackgroundJobServerThreadType.PlatformThreads;

import dev.handofffence.comparison.Library;
import dev.handofffence.comparison.Payment;
import dev.handofffence.comparison.Shop;
import dev.handofffence.comparison.Style;
import java.util.UUID;
import org.jobrunr.jobs.context.JobContext;
import org.jobrunr.jobs.mappers.JobMapper;
import org.jobrunr.scheduling.JobScheduler;
import org.jobrunr.server.BackgroundJobServer;
import org.jobrunr.server.JobActivator;
import org.jobrunr.server.configuration.DefaultBackgroundJobServerWorkerPolicy;
import org.jobrunr.storage.StorageProvider;
import org.jobrunr.storage.sql.postgres.PostgresStorageProvider;
import org.jobrunr.utils.mapper.jackson3.Jackson3JsonMapper;

/** The payment job on the open-source edition of JobRunr. */
public final class JobRunrLibrary extends Library {

  private static final int POLL_SECONDS = 5; // the minimum

  /** One job for each {@link Style}. */
  public static final class Payments {
    private final Shop shop;

    Payments(Shop shop) {
      this.shop = shop;
    }

    public void guide(int id, JobContext job) {
      shop.run(
          id,
          () -> {
            if (job.runStepOnce("authorize", () -> shop.authorize(id))) {
              job.runStepOnce("charge", () -> shop.charge(id));
              job.runStepOnce("markPaid", () -> Shop.markPaid(shop.db(), id));
            }
          });
    }

    public void lookup(int id) {
      shop.run(id, () -> shop.lookUpAndPay(id));
    }
  }

  private final Jackson3JsonMapper json = new Jackson3JsonMapper();
  private final StorageProvider storage;
  private final JobScheduler scheduler;

  public JobRunrLibrary(Shop shop) {
    super(shop);
    storage = new PostgresStorageProvider(shop.pool());
    storage.setJobMapper(new JobMapper(json));
    scheduler = new JobScheduler(storage);
  }

  @Override
  protected String name() {
    return "JobRunr";
  }

  @Override
  protected Runnable startWorker(int threads) {
    JobActivator activator =
        new JobActivator() {
          @Override
          public <T> T activateJob(Class<T> type) {
            return type.cast(new Payments(shop));
          }
        };
    // Deleting a job interrupts its thread. That closes the sockets of a virtual thread, including
    // the one on which the attempt tells the harness of its end.
    var workers = new DefaultBackgroundJobServerWorkerPolicy(threads, PlatformThreads);
    BackgroundJobServer server =
        new BackgroundJobServer(
            storage,
            json,
            activator,
            usingStandardBackgroundJobServerConfiguration()
                .andBackgroundJobServerWorkerPolicy(workers)
                .andPollIntervalInSeconds(POLL_SECONDS)
                .andServerTimeoutPollIntervalMultiplicand((int) LEASE.toSeconds() / POLL_SECONDS));
    server.start();
    return server::stop;
  }

  @Override
  protected void enqueue(Payment payment) {
    int id = payment.id();
    if (payment.style() == Style.GUIDE) {
      scheduler.<Payments>enqueue(jobId(payment), jobs -> jobs.guide(id, JobContext.Null));
    } else {
      scheduler.<Payments>enqueue(jobId(payment), jobs -> jobs.lookup(id));
    }
  }

  @Override
  protected void cancel(Payment payment) {
    scheduler.delete(jobId(payment));
  }

  @Override
  protected State state(Payment payment) {
    return switch (storage.getJobById(jobId(payment)).getState()) {
      case SUCCEEDED, DELETED -> State.ENDED;
      case FAILED -> State.NEEDS_OPERATOR;
      default -> State.RUNNING;
    };
  }

  private static UUID jobId(Payment payment) {
    return new UUID(1, payment.id());
  }
}
