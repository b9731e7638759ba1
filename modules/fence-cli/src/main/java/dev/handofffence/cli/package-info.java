/** The command {@code fence}. */
@NullMarked
package dev.handofffence.cli;

import org.jspecify.annotations.NullMarked;
