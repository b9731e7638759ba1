/** The operator's view of failovers. */
@NullMarked
package dev.handofffence.internal.failover;

import org.jspecify.annotations.NullMarked;
