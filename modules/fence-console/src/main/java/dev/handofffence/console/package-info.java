/** Pages for people on call: what waits and why, and decisions about it. */
@NullMarked
package dev.handofffence.console;

import org.jspecify.annotations.NullMarked;
