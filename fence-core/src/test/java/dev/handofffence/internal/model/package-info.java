/**
 * An executable model of docs/protocol.md with one job, two workers, an application and an
 * operator. A search checks the invariants in every interleaving.
 *
 * <p>Start with {@code Rule} and {@code Invariant}, then read {@code Transitions} and {@code
 * Protocol}. Only {@code Library}, the conformance adapter, depends on the implementation.
 */
@NullMarked
package dev.handofffence.internal.model;

import org.jspecify.annotations.NullMarked;
