/** Converters used by the generated jOOQ types. */
@NullMarked
package dev.handofffence.generated.type;

import org.jspecify.annotations.NullMarked;
