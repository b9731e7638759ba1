package org.example.encapsulation;

import dev.handofffence.internal.dispatch.Claim;

/** Must not compile: claims are internal. */
final class ForgesAClaim {
  Claim claim;
}
