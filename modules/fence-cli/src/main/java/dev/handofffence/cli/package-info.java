/** The {@code fence} command-line interface. */
@NullMarked
package dev.handofffence.cli;

import org.jspecify.annotations.NullMarked;
