package dev.handofffence;

import java.time.Duration;
import java.util.Optional;

record DeclaredLookupDelay(Optional<Duration> bound) implements LookupDelay {}
