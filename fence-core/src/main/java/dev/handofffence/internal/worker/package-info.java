/**
 * The running worker: it chooses which jobs to claim, and runs executors, reconcilers and
 * completion callbacks. Start reading at {@code DefaultWorker}.
 *
 * <p>Loops, slots, health and the worker's own heartbeat and statistics belong here. The statements
 * that read and change jobs belong in {@code claim}, {@code reconcile} and {@code completion}.
 */
@NullMarked
package dev.handofffence.internal.worker;

import org.jspecify.annotations.NullMarked;
