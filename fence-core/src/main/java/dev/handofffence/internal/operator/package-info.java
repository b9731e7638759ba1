/** Operator queries and commands, cancellation and reconciliation. */
@NullMarked
package dev.handofffence.internal.operator;

import org.jspecify.annotations.NullMarked;
