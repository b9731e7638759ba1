/** The operator's view of failovers and switchovers. */
@NullMarked
package dev.handofffence.internal.failover;

import org.jspecify.annotations.NullMarked;
