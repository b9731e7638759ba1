/**
 * JUnit support for testing executors on PostgreSQL. Start with {@link
 * dev.handofffence.test.FenceTest}.
 *
 * <p>The package {@code dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.test;

import org.jspecify.annotations.NullMarked;
