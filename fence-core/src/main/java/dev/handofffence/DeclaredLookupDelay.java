package dev.handofffence;

import java.time.Duration;
import java.util.Optional;

/** The implementation of {@link LookupDelay}. An empty bound means that the delay is unbounded. */
record DeclaredLookupDelay(Optional<Duration> bound) implements LookupDelay {}
