/** Exception redaction and rate-limited outage logs. */
@NullMarked
package dev.handofffence.internal.log;

import org.jspecify.annotations.NullMarked;
