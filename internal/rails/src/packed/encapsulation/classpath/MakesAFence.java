package org.example.encapsulation;

/** Must not compile: the class is package-private. */
final class MakesAFence {

  Object fence() {
    return new dev.handofffence.internal.handoff.InvocationFence(null);
  }
}
