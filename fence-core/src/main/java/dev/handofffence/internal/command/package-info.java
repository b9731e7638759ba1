/**
 * Applies an audited, idempotent command to jobs whose IDs are known, and encodes the outcomes that
 * applications report. Start reading at {@code CommandBatch}.
 *
 * <p>This package holds what applications, reconcilers and operators share. Finding jobs by a
 * filter, and the commands that only operators have, belong in {@code operations.command}.
 */
@NullMarked
package dev.handofffence.internal.command;

import org.jspecify.annotations.NullMarked;
