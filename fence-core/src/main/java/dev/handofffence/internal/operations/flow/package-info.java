/**
 * The operator's queries and commands for pauses and provider limits. Their enforcement belongs in
 * {@code claim}.
 */
@NullMarked
package dev.handofffence.internal.operations.flow;

import org.jspecify.annotations.NullMarked;
