package dev.handofffence.internal.queue;

import dev.handofffence.ErrorRedactor;
import dev.handofffence.TransactionRunner;
import dev.handofffence.internal.handoff.FenceSettings;
import dev.handofffence.internal.store.StoreIdentity;
import javax.sql.DataSource;

/** State that all views of a queue and its workers share. */
public record QueueContext(
    StoreIdentity store,
    DataSource database,
    TransactionRunner transactions,
    FenceSettings fences,
    Listeners listener,
    ErrorRedactor redactor,
    int maxPayloadBytes,
    Enqueuer enqueuer) {}
