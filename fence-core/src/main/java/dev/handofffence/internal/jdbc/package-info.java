/**
 * Connection handling, the boundaries of library-managed transactions, and the classification of
 * database failures. Only this package commits or rolls back a connection. Nothing about jobs
 * belongs here.
 */
@NullMarked
package dev.handofffence.internal.jdbc;

import org.jspecify.annotations.NullMarked;
