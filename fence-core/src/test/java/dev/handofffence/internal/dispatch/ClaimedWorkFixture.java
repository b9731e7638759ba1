package dev.handofffence.internal.dispatch;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;

/** Makes what a take would return, for tests without a database. */
public final class ClaimedWorkFixture {

  private ClaimedWorkFixture() {}

  /** Returns a Work of a lane with a lease of 30 seconds. */
  public static ClaimedWork of(Partition lane, long dueAt) {
    return of(lane, dueAt, Duration.ofSeconds(30));
  }

  public static ClaimedWork of(Partition lane, long dueAt, Duration lease) {
    String scope = "tenant-a";
    Claim claim = new Claim(scope, lane.scopeKey(), UUID.randomUUID(), 1, 1, UUID.randomUUID());
    return new ClaimedWork(
        claim, lane, dueAt, 0, lease.toNanos(), new byte[0], new byte[32], "key", Map.of());
  }
}
