package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.worker.WorkerHealth;
import java.util.Optional;

/** An immutable {@link WorkerHealth}. */
record HealthSnapshot(
    State state,
    Optional<Problem> problem,
    Optional<String> detail,
    int running,
    int concurrency,
    int stuck)
    implements WorkerHealth {}
