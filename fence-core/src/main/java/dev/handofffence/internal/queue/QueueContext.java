package dev.handofffence.internal.queue;

import dev.handofffence.ErrorRedactor;
import dev.handofffence.TransactionRunner;
import dev.handofffence.internal.handoff.FenceSettings;
import dev.handofffence.internal.store.StoreIdentity;
import javax.sql.DataSource;

/**
 * The configuration and services that a queue shares with its workers, and with the queues that its
 * {@code scope} and {@code in} methods return.
 */
public record QueueContext(
    StoreIdentity store,
    DataSource database,
    TransactionRunner transactions,
    FenceSettings fences,
    Listeners listener,
    ErrorRedactor redactor,
    int maxPayloadBytes,
    Enqueuer enqueuer) {}
