/** Inserts jobs, in the transaction of the application or in batches. */
@NullMarked
package dev.handofffence.internal.enqueue;

import org.jspecify.annotations.NullMarked;
