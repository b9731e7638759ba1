/** The implementations of the read-only values that operators and store owners receive. */
@NullMarked
package dev.handofffence.internal.operations.view;

import org.jspecify.annotations.NullMarked;
