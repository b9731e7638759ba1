package org.example.encapsulation;

import dev.handofffence.internal.handoff.Invocation;

/** Must not compile: access to an invocation would allow creating a fence without a worker. */
final class BindsAFence {
  Invocation invocation;
}
