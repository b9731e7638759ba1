package dev.handofffence.internal.worker;

import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkListener;
import dev.handofffence.internal.handoff.FenceSettings;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.store.StoreIdentity;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import javax.sql.DataSource;

/**
 * Settings of a worker; checked by its builder.
 *
 * @param concurrency how many executors may run at the same time
 * @param executor where executors run; the library's own threads when empty
 */
record RuntimeOptions(
    DataSource runtimeDataSource,
    DataSource dispatcherDataSource,
    StoreIdentity store,
    Registrations contracts,
    UUID workerId,
    int concurrency,
    Optional<Executor> executor,
    EnqueueLimits acceptance,
    FenceSettings fences,
    TransactionRunner transactions,
    WorkListener listener) {}
