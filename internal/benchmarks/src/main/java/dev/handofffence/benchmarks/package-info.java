/** Compares the same application on this library, db-scheduler and plain JDBC. */
@NullMarked
package dev.handofffence.benchmarks;

import org.jspecify.annotations.NullMarked;
