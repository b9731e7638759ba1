/**
 * A model of docs/protocol.md: one Work, two workers, an application and an operator, and what can
 * happen to them. A search goes through every order of events and looks for a broken promise.
 *
 * <p>Read {@link dev.handofffence.model.Rule}, {@link dev.handofffence.model.Invariant}, then
 * {@link dev.handofffence.model.Transitions} and {@link dev.handofffence.model.Protocol}. Nothing
 * here depends on the library.
 */
@NullMarked
package dev.handofffence.model;

import org.jspecify.annotations.NullMarked;
