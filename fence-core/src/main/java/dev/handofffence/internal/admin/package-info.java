/** Deployment and administration of a store. */
@NullMarked
package dev.handofffence.internal.admin;

import org.jspecify.annotations.NullMarked;
