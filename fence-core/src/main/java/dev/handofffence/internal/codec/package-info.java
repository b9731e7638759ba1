/**
 * The built-in payload and result codecs, and the checks that a value survives encoding. Code that
 * depends on Jackson belongs here.
 */
@NullMarked
package dev.handofffence.internal.codec;

import org.jspecify.annotations.NullMarked;
