/**
 * Thread creation, waiting and backoff. No other internal package creates a thread. What the
 * threads do belongs in their callers.
 */
@NullMarked
package dev.handofffence.internal.thread;

import org.jspecify.annotations.NullMarked;
