/**
 * Store administration. The entry point is {@link dev.handofffence.store.WorkStore}. To query jobs
 * with jOOQ, use {@link dev.handofffence.store.DurableSql}.
 *
 * <p>The package {@link dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.store;

import org.jspecify.annotations.NullMarked;
