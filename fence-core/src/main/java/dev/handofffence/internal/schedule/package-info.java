/** Calculates the planned times of schedules. Does not access the database. */
@NullMarked
package dev.handofffence.internal.schedule;

import org.jspecify.annotations.NullMarked;
