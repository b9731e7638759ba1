/** Thread creation, waiting and backoff. */
@NullMarked
package dev.handofffence.internal.thread;

import org.jspecify.annotations.NullMarked;
