/**
 * JUnit support for testing executors on PostgreSQL. Start with {@link
 * dev.handofffence.test.FenceTest}, or in Spring Boot with {@link
 * dev.handofffence.test.SpringTestDatabase}.
 *
 * <p>The package {@code dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.test;

import org.jspecify.annotations.NullMarked;
