/**
 * Finds, claims and deletes completion events, and chooses which one runs next. The code that calls
 * the application's callbacks belongs in {@code worker}.
 */
@NullMarked
package dev.handofffence.internal.completion;

import org.jspecify.annotations.NullMarked;
