package org.example.encapsulation;

import dev.handofffence.CancellationToken;

/**
 * Sample application code for {@code EncapsulationCheck}. It must fail to compile, because {@code
 * CancellationToken} is sealed.
 */
abstract class ImplementsTheToken implements CancellationToken {}
