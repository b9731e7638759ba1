/** Architecture rules and the public API snapshot. */
@NullMarked
package dev.handofffence.architecture;

import org.jspecify.annotations.NullMarked;
