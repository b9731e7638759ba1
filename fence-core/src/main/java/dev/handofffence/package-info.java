/**
 * The core API for defining, enqueueing and executing jobs.
 *
 * <p>Define a job type with {@link dev.handofffence.WorkContract}, enqueue jobs with {@link
 * dev.handofffence.WorkQueue} and process them in a {@link dev.handofffence.WorkExecutor}.
 * Parameters and return values are non-null unless annotated with {@code Nullable}.
 */
@NullMarked
package dev.handofffence;

import org.jspecify.annotations.NullMarked;
