/**
 * Store administration. The entry point is {@link dev.handofffence.store.WorkStore}.
 *
 * <p>The package {@link dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.store;

import org.jspecify.annotations.NullMarked;
