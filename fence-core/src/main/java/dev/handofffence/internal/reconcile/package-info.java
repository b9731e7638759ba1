/**
 * Finds and claims jobs for reconcilers, finds the workers that may still send, and records the
 * reconcilers' evidence. The code that calls reconcilers belongs in {@code worker}, and the rules
 * for their evidence belong in {@code lifecycle}.
 */
@NullMarked
package dev.handofffence.internal.reconcile;

import org.jspecify.annotations.NullMarked;
