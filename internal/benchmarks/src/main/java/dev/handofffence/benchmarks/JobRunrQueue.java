package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.util.List;
import org.jobrunr.jobs.lambdas.JobRequest;
import org.jobrunr.jobs.lambdas.JobRequestHandler;
import org.jobrunr.jobs.mappers.JobMapper;
import org.jobrunr.scheduling.JobRequestScheduler;
import org.jobrunr.server.BackgroundJobServer;
import org.jobrunr.server.BackgroundJobServerConfiguration;
import org.jobrunr.server.JobActivator;
import org.jobrunr.storage.StorageProvider;
import org.jobrunr.storage.sql.postgres.PostgresStorageProvider;
import org.jobrunr.utils.mapper.jackson3.Jackson3JsonMapper;
import org.jooq.impl.DSL;

/** Runs the benchmark's jobs on the open-source edition of JobRunr. */
public final class JobRunrQueue implements JobQueue {

  private static final int MIN_POLL_SECONDS = 5;

  /** The stored job. It is public, because JobRunr creates it by reflection. */
  public static final class Charge implements JobRequest {
    private static final long serialVersionUID = 1;

    public int order;

    @Override
    public Class<Handler> getJobRequestHandler() {
      return Handler.class;
    }
  }

  /** It is public, because JobRunr calls it by reflection. */
  public final class Handler implements JobRequestHandler<Charge> {
    @Override
    public void run(Charge charge) {
      shop.run(charge.order);
    }
  }

  private final Jackson3JsonMapper json = new Jackson3JsonMapper();
  private final Shop shop;
  private final Settings settings;
  private final StorageProvider storage;
  private final JobRequestScheduler scheduler;

  JobRunrQueue(Shop shop, Settings settings) {
    this.shop = shop;
    this.settings = settings;
    this.storage = new PostgresStorageProvider(shop.pool);
    storage.setJobMapper(new JobMapper(json));
    this.scheduler = new JobRequestScheduler(storage);
    shop.db.execute("TRUNCATE jobrunr_jobs");
  }

  /** This edition cannot join a transaction, so it enqueues after the order has committed. */
  @Override
  public void checkout(Shop shop, int order) {
    shop.db.connection(connection -> shop.insertOrder(connection, order));
    shop.orderCommitted(order);
    scheduler.enqueue(charge(order));
  }

  @Override
  public void enqueue(Connection transaction, int order) {
    throw new UnsupportedOperationException("JobRunr cannot enqueue in the caller's transaction");
  }

  @Override
  public void enqueueAll(List<Integer> orders) {
    scheduler.enqueue(orders.stream().map(JobRunrQueue::charge));
  }

  @Override
  public int size() {
    return shop.db.fetchCount(DSL.table("jobrunr_jobs"));
  }

  @Override
  public String unfinishedJobs() {
    return "SELECT 1 FROM jobrunr_jobs WHERE state <> 'SUCCEEDED'";
  }

  @Override
  public AutoCloseable startWorker() {
    var config = BackgroundJobServerConfiguration.usingStandardBackgroundJobServerConfiguration();
    if (settings == Settings.TUNED) {
      shop.db.execute("ANALYZE jobrunr_jobs");
      config =
          config
              .andWorkerCount(shop.workload.concurrency())
              .andPollIntervalInSeconds(MIN_POLL_SECONDS);
    }
    JobActivator activator =
        new JobActivator() {
          @Override
          public <T> T activateJob(Class<T> type) {
            return type.cast(new Handler());
          }
        };
    var server = new BackgroundJobServer(storage, json, activator, config);
    server.start();
    return server::stop;
  }

  private static JobRequest charge(int order) {
    var charge = new Charge();
    charge.order = order;
    return charge;
  }
}
