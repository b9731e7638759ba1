package org.example.encapsulation;

/**
 * Sample application code for {@code EncapsulationCheck}. It must fail to compile, because {@code
 * InvocationFence} is package-private.
 */
final class CreatesAFence {

  Object fence() {
    return new dev.handofffence.internal.handoff.InvocationFence(null);
  }
}
