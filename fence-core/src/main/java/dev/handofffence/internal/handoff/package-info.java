/** The handoff fence and the invocation to which it is bound. */
@NullMarked
package dev.handofffence.internal.handoff;

import org.jspecify.annotations.NullMarked;
