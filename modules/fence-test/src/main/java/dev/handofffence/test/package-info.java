/** For tests of executors. */
@NullMarked
package dev.handofffence.test;

import org.jspecify.annotations.NullMarked;
