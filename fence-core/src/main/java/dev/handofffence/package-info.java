/**
 * The core API for defining, enqueueing and executing jobs.
 *
 * <p>Define a job type with {@link dev.handofffence.WorkContract}, enqueue jobs with {@link
 * dev.handofffence.WorkQueue} and process them with a {@link dev.handofffence.WorkDefinition}.
 * Parameters and return values are non-null unless annotated with {@code Nullable}.
 *
 * <h2>Interfaces that applications may implement</h2>
 *
 * <p>In all packages and modules of the library, applications may implement only the interfaces
 * that are annotated with {@link java.lang.FunctionalInterface}, and {@link
 * dev.handofffence.Encryption}, {@link dev.handofffence.PayloadCodec}, {@link
 * dev.handofffence.ProviderAdapter} and {@link dev.handofffence.WorkListener}. A minor release may
 * add abstract methods to every other interface, which would break a hand-written fake or
 * decorator. Use the test kit, a mocking library or a dynamic proxy instead.
 */
@NullMarked
package dev.handofffence;

import org.jspecify.annotations.NullMarked;
