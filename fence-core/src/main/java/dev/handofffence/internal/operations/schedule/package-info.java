/**
 * The operator's queries and commands for schedules. Declaring and firing schedules belong in
 * {@code internal.schedule}.
 */
@NullMarked
package dev.handofffence.internal.operations.schedule;

import org.jspecify.annotations.NullMarked;
