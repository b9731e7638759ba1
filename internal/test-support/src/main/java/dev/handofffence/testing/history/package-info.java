/**
 * Checks the history of a store against {@code docs/protocol.md}, from facts alone.
 *
 * <p>The package is written from the protocol and the schema. It cannot see the library: Maven
 * builds this module before it. So the checker cannot repeat a mistake of the library by calling
 * the code that has it.
 */
@NullMarked
package dev.handofffence.testing.history;

import org.jspecify.annotations.NullMarked;
