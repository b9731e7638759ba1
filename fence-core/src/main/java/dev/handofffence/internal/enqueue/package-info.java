/**
 * Encodes requests and inserts jobs, in the application's transaction or in a new one. This package
 * also has the classes that choose the transaction for a call of the queue, and that notify the
 * application's listeners. Changes to an existing job belong in {@code command} or {@code claim}.
 */
@NullMarked
package dev.handofffence.internal.enqueue;

import org.jspecify.annotations.NullMarked;
