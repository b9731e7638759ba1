/**
 * Encodes requests and inserts jobs, in the transaction of the application or in batches. It also
 * holds the queue's transactions and listeners. Changes to an existing job belong in {@code
 * command} or {@code claim}.
 */
@NullMarked
package dev.handofffence.internal.enqueue;

import org.jspecify.annotations.NullMarked;
