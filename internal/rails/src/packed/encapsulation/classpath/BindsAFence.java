package org.example.encapsulation;

import dev.handofffence.internal.handoff.Invocation;

/** Must not compile: the constructor is inaccessible even on the class path. */
final class BindsAFence {
  Object invocation() {
    return new Invocation(null, null, null, null, null);
  }
}
