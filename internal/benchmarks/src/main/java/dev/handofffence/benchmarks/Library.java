package dev.handofffence.benchmarks;

/** The job queue libraries that the benchmarks compare, and plain JDBC as a baseline. */
enum Library {
  FENCE("Handoff Fence"),
  DB_SCHEDULER("db-scheduler"),
  DB_SCHEDULER_SETS("db-scheduler, set-based SQL"),
  OUTBOX("transaction-outbox"),
  JOBRUNR("JobRunr"),
  DBOS("DBOS"),
  JDBC("JDBC, no queue");

  final String title;

  Library(String title) {
    this.title = title;
  }

  JobQueue open(Shop shop) {
    return switch (this) {
      case FENCE -> new FenceQueue(shop);
      case DB_SCHEDULER -> new DbSchedulerQueue(shop, Settings.TUNED);
      case DB_SCHEDULER_SETS -> {
        shop.groupByHand();
        yield new DbSchedulerQueue(shop, Settings.TUNED);
      }
      case OUTBOX -> new OutboxQueue(shop, Settings.TUNED);
      case JOBRUNR -> new JobRunrQueue(shop, Settings.TUNED);
      case DBOS -> new DbosQueue(shop, Settings.TUNED);
      case JDBC -> new MemoryQueue(shop);
    };
  }
}
