package org.example.encapsulation;

import dev.handofffence.CancellationToken;

/** Must not compile: the type is sealed. */
abstract class ImplementsTheToken implements CancellationToken {}
