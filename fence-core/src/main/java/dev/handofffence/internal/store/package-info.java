/**
 * What all features need to know about a store: its identity and integrity, the keys of scopes and
 * jobs, the encryption of stored values, finding a job by its key, and worker notifications.
 * Deployment and maintenance belong in {@code operations.admin}.
 */
@NullMarked
package dev.handofffence.internal.store;

import org.jspecify.annotations.NullMarked;
