/** Connection handling and the boundaries of library-managed transactions. */
@NullMarked
package dev.handofffence.internal.jdbc;

import org.jspecify.annotations.NullMarked;
