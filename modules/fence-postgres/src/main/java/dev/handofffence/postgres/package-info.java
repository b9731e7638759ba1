/**
 * Runs temporary PostgreSQL servers for the code generator, the test kit and this project's own
 * tests. This package is not a supported API, and can change in any release.
 */
@NullMarked
package dev.handofffence.postgres;

import org.jspecify.annotations.NullMarked;
