/**
 * The code that only operators and store owners run. {@code StoreOperator} implements {@link
 * dev.handofffence.operator.WorkOperator} by delegating to the subpackages, and {@code admin}
 * implements {@link dev.handofffence.store.WorkStore}.
 *
 * <p>These packages may use the other internal packages. The fence, the queue and the worker must
 * not use them, either directly or through those two interfaces. Code that both sides need belongs
 * in a lower package, such as {@code internal.command} or {@code internal.store}.
 */
@NullMarked
package dev.handofffence.internal.operations;

import org.jspecify.annotations.NullMarked;
