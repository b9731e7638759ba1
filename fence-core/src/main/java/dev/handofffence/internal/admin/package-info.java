/** Implements migrations, grants, epoch rotation, retention and store diagnostics. */
@NullMarked
package dev.handofffence.internal.admin;

import org.jspecify.annotations.NullMarked;
