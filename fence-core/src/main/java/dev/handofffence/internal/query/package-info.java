/** Searches, counts and describes jobs for operators. */
@NullMarked
package dev.handofffence.internal.query;

import org.jspecify.annotations.NullMarked;
