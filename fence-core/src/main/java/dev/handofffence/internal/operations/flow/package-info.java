/** The operator's view of pauses and provider limits. Claims enforce them. */
@NullMarked
package dev.handofffence.internal.operations.flow;

import org.jspecify.annotations.NullMarked;
