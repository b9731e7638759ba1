/** Store identity and validation, identifiers, job lookup and worker notifications. */
@NullMarked
package dev.handofffence.internal.store;

import org.jspecify.annotations.NullMarked;
