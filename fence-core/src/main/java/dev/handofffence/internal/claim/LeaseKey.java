package dev.handofffence.internal.claim;

import java.util.UUID;

/** Identifies one lease by its job and lease generation. */
interface LeaseKey {
  long scopeKey();

  UUID workId();

  int leaseGeneration();
}
