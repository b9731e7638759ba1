package dev.handofffence.internal.loop;

import dev.handofffence.internal.claim.Leases;
import java.util.concurrent.Executor;

/**
 * What the loops of one background worker or one {@code runOnce} call share. A {@link Loop} repeats
 * one task, such as recording outcomes, on a thread of its own. This record contains no loop, so a
 * class that needs another loop must ask for it in its constructor.
 *
 * @param helperThreads runs cancellation callbacks and other tasks that could block a loop
 * @param isBackground false for {@code runOnce}
 */
public record LoopContext(
    WorkerConfig config,
    Leases leases,
    Connections connections,
    RunStats stats,
    InFlightTasks inFlight,
    Executor helperThreads,
    boolean isBackground) {}
