/**
 * Answers "did the effect happen?" and "may the job send?" from the facts of one job. Start with
 * {@link dev.handofffence.internal.ledger.Ledger}.
 */
@NullMarked
package dev.handofffence.internal.ledger;

import org.jspecify.annotations.NullMarked;
