package dev.handofffence.internal.dispatch;

import java.util.UUID;

/** Identifies one lease of a job. */
interface LeaseKey {
  long scopeKey();

  UUID workId();

  int leaseGeneration();
}
