package dev.handofffence.benchmarks;

/** The result of one trial. CPU time and statements are per job. */
record Sample(
    double jobsPerSecond,
    double p99Millis,
    double jvmCpuMillis,
    double serverCpuMillis,
    double statements,
    double heapMegabytes,
    String profile) {}
