/** The implementation of {@link dev.handofffence.WorkQueue}. */
@NullMarked
package dev.handofffence.internal.queue;

import org.jspecify.annotations.NullMarked;
