/**
 * A PostgreSQL test server and a protocol-aware proxy for counting messages and injecting faults.
 */
@NullMarked
package dev.handofffence.testing;

import org.jspecify.annotations.NullMarked;
