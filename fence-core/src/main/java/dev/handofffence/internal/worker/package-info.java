/** Claims jobs, runs executors, renews leases and records outcomes. */
@NullMarked
package dev.handofffence.internal.worker;

import org.jspecify.annotations.NullMarked;
