package dev.handofffence.internal.queue;

import dev.handofffence.WorkRequest;
import dev.handofffence.internal.store.ScopeId;

/** A request for Work of a scope. */
public record Request(ScopeId scope, WorkRequest<?, ?> work) {}
