/**
 * The commands that only operators have: bulk commands and their previews, and the commands for
 * scopes, workers, conflicts and failing calls. The audit records and the change of each job belong
 * in {@code internal.command}.
 */
@NullMarked
package dev.handofffence.internal.operations.command;

import org.jspecify.annotations.NullMarked;
