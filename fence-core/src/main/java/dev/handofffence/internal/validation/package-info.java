/** Argument validation for the public API. */
@NullMarked
package dev.handofffence.internal.validation;

import org.jspecify.annotations.NullMarked;
