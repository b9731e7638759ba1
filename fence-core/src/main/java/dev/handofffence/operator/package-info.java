/**
 * Queries and commands for operators. The entry point is {@link
 * dev.handofffence.operator.WorkOperator}.
 *
 * <p>Finding and listing jobs, the commands on jobs and the check of settlement reports are stable.
 * Most other types are {@link dev.handofffence.Provisional}, so a minor release may change them.
 * Statistics and histories are in {@link dev.handofffence.tools}.
 *
 * <p>The package {@link dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.operator;

import org.jspecify.annotations.NullMarked;
