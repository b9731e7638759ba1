/**
 * Searches, counts, describes and exports jobs for operators. {@code OperatorContext} gives the
 * other operator code access to the store. Nothing that changes a job belongs here.
 */
@NullMarked
package dev.handofffence.internal.operations.query;

import org.jspecify.annotations.NullMarked;
