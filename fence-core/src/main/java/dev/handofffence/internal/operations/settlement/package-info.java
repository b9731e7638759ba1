/**
 * Reads a provider's settlement report and matches its lines with jobs. The rules for what a line
 * proves belong in {@code lifecycle}.
 */
@NullMarked
package dev.handofffence.internal.operations.settlement;

import org.jspecify.annotations.NullMarked;
