package dev.handofffence.comparison;

/**
 * One implementation of the payment job.
 *
 * @param library the library that runs the job
 * @param style how carefully the job is written
 */
record Strategy(Class<? extends Library> library, Style style) {}
