/** Implements migrations, grants, epoch rotation, retention and store diagnostics. */
@NullMarked
package dev.handofffence.internal.operations.admin;

import org.jspecify.annotations.NullMarked;
