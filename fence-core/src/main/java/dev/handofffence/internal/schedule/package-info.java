/**
 * Stores and fires schedules, and calculates their planned times. The operator's queries and
 * commands belong in {@code operations.schedule}.
 */
@NullMarked
package dev.handofffence.internal.schedule;

import org.jspecify.annotations.NullMarked;
