/** Polling, claiming, lease renewal and state transitions. */
@NullMarked
package dev.handofffence.internal.dispatch;

import org.jspecify.annotations.NullMarked;
