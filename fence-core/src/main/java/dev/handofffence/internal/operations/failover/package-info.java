/** The operator's view of failovers. */
@NullMarked
package dev.handofffence.internal.operations.failover;

import org.jspecify.annotations.NullMarked;
