/** Searches, counts and describes jobs for operators. */
@NullMarked
package dev.handofffence.internal.operations.query;

import org.jspecify.annotations.NullMarked;
