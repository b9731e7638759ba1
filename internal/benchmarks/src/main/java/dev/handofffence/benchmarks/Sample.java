package dev.handofffence.benchmarks;

/**
 * The result of measuring one workload on one library. The CPU times and the numbers of statements
 * and commits are per job.
 *
 * @param commits the commits of transactions that wrote, or NaN if they were not counted
 * @param profile the cost of each SQL statement, as CSV
 */
record Sample(
    double jobsPerSecond,
    double p99Millis,
    double jvmCpuMillis,
    double serverCpuMillis,
    double statements,
    double commits,
    double heapMegabytes,
    String profile) {}
