/**
 * Decides which jobs a worker claims next, and recovers those whose lease has expired. Start
 * reading at {@code JobDispatcher}, whose documentation lists the steps of a claim.
 */
@NullMarked
package dev.handofffence.internal.dispatch;

import org.jspecify.annotations.NullMarked;
