/** Checks the store against settlement reports. The rules are in {@code lifecycle}. */
@NullMarked
package dev.handofffence.internal.operations.settlement;

import org.jspecify.annotations.NullMarked;
