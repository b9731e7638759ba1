/**
 * Exception redaction, events for listeners and rate-limited logs. Only logging code that several
 * packages share belongs here.
 */
@NullMarked
package dev.handofffence.internal.log;

import org.jspecify.annotations.NullMarked;
