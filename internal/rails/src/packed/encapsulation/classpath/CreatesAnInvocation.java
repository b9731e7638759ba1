package org.example.encapsulation;

import dev.handofffence.internal.handoff.Invocation;

/**
 * Sample application code for {@code EncapsulationCheck}. It must fail to compile even on the class
 * path, because the constructor of {@code Invocation} is package-private.
 */
final class CreatesAnInvocation {
  Object invocation() {
    return new Invocation(null, null, null, null, null);
  }
}
