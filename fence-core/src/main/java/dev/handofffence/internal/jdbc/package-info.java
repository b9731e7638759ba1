/**
 * Connection handling, the boundaries of library-managed transactions, and the classification of
 * database failures. Only this package calls {@code Connection.commit()} or {@code
 * Connection.rollback()}. Nothing about jobs belongs here.
 */
@NullMarked
package dev.handofffence.internal.jdbc;

import org.jspecify.annotations.NullMarked;
