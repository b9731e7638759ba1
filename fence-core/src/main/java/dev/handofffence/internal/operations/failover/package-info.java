/**
 * Lists and acknowledges failovers for operators, and confirms that one lost no data. Detection
 * belongs in {@code internal.store}, and the consequences for a job belong in {@code lifecycle}.
 */
@NullMarked
package dev.handofffence.internal.operations.failover;

import org.jspecify.annotations.NullMarked;
