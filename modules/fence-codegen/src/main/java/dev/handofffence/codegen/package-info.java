/** Generates jOOQ types from Flyway migrations at build time. */
@NullMarked
package dev.handofffence.codegen;

import org.jspecify.annotations.NullMarked;
