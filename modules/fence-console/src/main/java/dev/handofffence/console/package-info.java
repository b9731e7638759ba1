/** The web console. The entry point is {@link dev.handofffence.console.FenceConsole}. */
@NullMarked
package dev.handofffence.console;

import org.jspecify.annotations.NullMarked;
