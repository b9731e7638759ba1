/**
 * Runs jobs in the background or on demand. Start with {@link dev.handofffence.worker.Worker}.
 *
 * <p>The package {@link dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.worker;

import org.jspecify.annotations.NullMarked;
