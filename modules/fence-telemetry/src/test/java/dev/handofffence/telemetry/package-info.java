@NullMarked
package dev.handofffence.telemetry;

import org.jspecify.annotations.NullMarked;
