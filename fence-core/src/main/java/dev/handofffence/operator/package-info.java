/**
 * Queries and commands for operators. The entry point is {@link
 * dev.handofffence.operator.WorkOperator}.
 */
@NullMarked
package dev.handofffence.operator;

import org.jspecify.annotations.NullMarked;
