/**
 * The implementations of {@link dev.handofffence.WorkQueue} and {@link
 * dev.handofffence.operator.WorkOperator}, which delegate to the feature packages.
 */
@NullMarked
package dev.handofffence.internal.facade;

import org.jspecify.annotations.NullMarked;
