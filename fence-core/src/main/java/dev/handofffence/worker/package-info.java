/** Runs jobs in the background or on demand. Start with {@link dev.handofffence.worker.Worker}. */
@NullMarked
package dev.handofffence.worker;

import org.jspecify.annotations.NullMarked;
