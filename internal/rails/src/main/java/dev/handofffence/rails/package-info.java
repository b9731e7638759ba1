/**
 * Release checks (rails) that record their results: {@code mvn -q -pl internal/rails
 * -Drail=packed}.
 */
@NullMarked
package dev.handofffence.rails;

import org.jspecify.annotations.NullMarked;
