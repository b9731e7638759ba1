/**
 * Implements {@link dev.handofffence.store.WorkStore}: migrations, grants, epoch and key rotation,
 * retention, erasure and diagnostics. A check that workers also run belongs in {@code
 * internal.store}.
 */
@NullMarked
package dev.handofffence.internal.operations.admin;

import org.jspecify.annotations.NullMarked;
