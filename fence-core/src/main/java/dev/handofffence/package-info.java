/**
 * The core API for defining, enqueueing and executing jobs.
 *
 * <p>Define a job type with {@link dev.handofffence.WorkContract}, enqueue jobs with {@link
 * dev.handofffence.WorkQueue} and process them with a {@link dev.handofffence.WorkDefinition}.
 * Parameters and return values are non-null unless annotated with {@code Nullable}.
 */
@NullMarked
package dev.handofffence;

import org.jspecify.annotations.NullMarked;
