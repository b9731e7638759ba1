package dev.handofffence.benchmarks;

/**
 * The result of measuring one workload on one library. The CPU times and the number of statements
 * are per job.
 *
 * @param profile the cost of each SQL statement, as CSV
 */
record Sample(
    double jobsPerSecond,
    double p99Millis,
    double jvmCpuMillis,
    double serverCpuMillis,
    double statements,
    double heapMegabytes,
    String profile) {}
