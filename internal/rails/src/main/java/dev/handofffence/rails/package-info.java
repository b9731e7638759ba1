/**
 * The steps of {@code .ci/check}: the test tiers, and the rails, which test the packaged artifacts
 * or a supported environment.
 */
@NullMarked
package dev.handofffence.rails;

import org.jspecify.annotations.NullMarked;
