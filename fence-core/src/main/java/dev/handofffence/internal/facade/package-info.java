/**
 * Implements {@link dev.handofffence.WorkQueue} and its builder. A class belongs here only if it
 * connects that API to the packages that do the work.
 */
@NullMarked
package dev.handofffence.internal.facade;

import org.jspecify.annotations.NullMarked;
