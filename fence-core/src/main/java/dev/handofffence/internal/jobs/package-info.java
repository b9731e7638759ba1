/**
 * Reads jobs for the rules in {@code ledger} and {@code lifecycle}, and writes what those have
 * decided. The SQL locks, reads and writes, and has no rules of its own. Start with {@link
 * dev.handofffence.internal.jobs.Jobs}.
 */
@NullMarked
package dev.handofffence.internal.jobs;

import org.jspecify.annotations.NullMarked;
