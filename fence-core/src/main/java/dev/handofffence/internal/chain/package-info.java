/**
 * Replaces jobs, which links them into chains. The rules are in {@link
 * dev.handofffence.internal.lifecycle.ChainRule}.
 */
@NullMarked
package dev.handofffence.internal.chain;

import org.jspecify.annotations.NullMarked;
