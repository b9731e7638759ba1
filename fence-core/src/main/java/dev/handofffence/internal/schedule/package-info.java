/** Stores and fires schedules, and calculates their planned times. */
@NullMarked
package dev.handofffence.internal.schedule;

import org.jspecify.annotations.NullMarked;
