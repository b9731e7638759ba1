/** The built-in payload and result codecs. */
@NullMarked
package dev.handofffence.internal.codec;

import org.jspecify.annotations.NullMarked;
