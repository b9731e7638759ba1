/** Finds, claims and deletes completion events. */
@NullMarked
package dev.handofffence.internal.completion;

import org.jspecify.annotations.NullMarked;
