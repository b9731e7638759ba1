/** Finds and claims jobs for reconcilers, and records their evidence. */
@NullMarked
package dev.handofffence.internal.reconcile;

import org.jspecify.annotations.NullMarked;
