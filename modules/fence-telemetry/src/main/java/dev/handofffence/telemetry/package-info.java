/** Metrics with Micrometer and traces with OpenTelemetry. */
@NullMarked
package dev.handofffence.telemetry;

import org.jspecify.annotations.NullMarked;
