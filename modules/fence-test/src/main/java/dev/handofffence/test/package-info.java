/**
 * JUnit support for testing executors on PostgreSQL. Start with {@link
 * dev.handofffence.test.FenceTest}.
 */
@NullMarked
package dev.handofffence.test;

import org.jspecify.annotations.NullMarked;
