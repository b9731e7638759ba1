@NullMarked
package dev.handofffence.codegen;

import org.jspecify.annotations.NullMarked;
