/** Rate-limited logging that omits application data. */
@NullMarked
package dev.handofffence.internal.log;

import org.jspecify.annotations.NullMarked;
