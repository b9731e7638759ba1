/** Store administration. The entry point is {@link dev.handofffence.store.WorkStore}. */
@NullMarked
package dev.handofffence.store;

import org.jspecify.annotations.NullMarked;
