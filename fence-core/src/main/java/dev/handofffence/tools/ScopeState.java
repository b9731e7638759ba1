package dev.handofffence.tools;

import dev.handofffence.Provisional;

/** The state of a scope (protocol section 1). */
@Provisional
public enum ScopeState {
  /** Jobs can be enqueued and run. */
  ACTIVE,
  /** The scope is permanently disabled. */
  DISABLED
}
