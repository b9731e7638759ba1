package dev.handofffence.internal.dispatch;

import java.util.UUID;

/** Identifies one lease by its job and lease generation. */
interface LeaseKey {
  long scopeKey();

  UUID workId();

  int leaseGeneration();
}
