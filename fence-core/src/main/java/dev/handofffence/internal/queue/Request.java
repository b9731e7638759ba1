package dev.handofffence.internal.queue;

import dev.handofffence.WorkRequest;

/** A request for Work of a scope. */
public record Request(String scope, WorkRequest<?, ?> work) {}
