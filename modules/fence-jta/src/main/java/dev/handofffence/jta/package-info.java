/** Connects the queue to a JTA transaction manager, such as that of Quarkus. */
@NullMarked
package dev.handofffence.jta;

import org.jspecify.annotations.NullMarked;
