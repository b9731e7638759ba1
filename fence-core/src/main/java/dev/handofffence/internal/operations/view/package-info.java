/**
 * The implementations of the read-only values that operators and store owners receive. The queries
 * that produce them belong with their features.
 */
@NullMarked
package dev.handofffence.internal.operations.view;

import org.jspecify.annotations.NullMarked;
