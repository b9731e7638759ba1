/**
 * A PostgreSQL test server and a proxy. The proxy parses the PostgreSQL wire protocol to count
 * messages and inject faults.
 */
@NullMarked
package dev.handofffence.testing;

import org.jspecify.annotations.NullMarked;
