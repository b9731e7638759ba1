/**
 * The release checks, called rails. Each tests the packaged artifacts or a supported environment
 * and writes a report. For example, this command runs the rail named {@code packed}: {@code mvn -q
 * -pl internal/rails -Drail=packed}.
 */
@NullMarked
package dev.handofffence.rails;

import org.jspecify.annotations.NullMarked;
