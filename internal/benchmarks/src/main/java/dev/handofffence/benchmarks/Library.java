package dev.handofffence.benchmarks;

/** The job queue libraries that the benchmarks compare, and plain JDBC as a baseline. */
enum Library {
  FENCE("Handoff Fence"),
  DB_SCHEDULER("db-scheduler"),
  JDBC("JDBC, no queue");

  final String title;

  Library(String title) {
    this.title = title;
  }

  JobQueue open(Shop shop) {
    return switch (this) {
      case FENCE -> new FenceQueue(shop);
      case DB_SCHEDULER -> new DbSchedulerQueue(shop);
      case JDBC -> new MemoryQueue(shop);
    };
  }
}
