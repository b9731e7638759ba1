/** Spring Boot auto-configuration for the queue, worker, console, health checks and telemetry. */
@NullMarked
package dev.handofffence.spring;

import org.jspecify.annotations.NullMarked;
