/** Audited and idempotent commands, and the outcomes that applications report. */
@NullMarked
package dev.handofffence.internal.command;

import org.jspecify.annotations.NullMarked;
