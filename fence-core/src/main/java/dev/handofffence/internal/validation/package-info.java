/**
 * Argument validation for the public API. This is the only internal package that every public type
 * may use, so it must use no other internal package.
 */
@NullMarked
package dev.handofffence.internal.validation;

import org.jspecify.annotations.NullMarked;
