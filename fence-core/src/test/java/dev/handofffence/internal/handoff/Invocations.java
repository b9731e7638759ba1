package dev.handofffence.internal.handoff;

import static dev.handofffence.internal.Internals.identityOf;

import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Creates invocations without a worker, for tests of internals. */
public final class Invocations {

  private static final Map<String, FenceSettings> SETTINGS = new ConcurrentHashMap<>();

  private Invocations() {}

  /** Returns an additional invocation for the claim of a running job. */
  static Invocation of(DurableDatabase database, RunningJob work) {
    UUID owner = UUID.fromString(work.read(RunningJob.Row.PERMIT, "lease_owner"));
    Claim claim =
        new Claim(work.scopeId(), Long.parseLong(work.scopeKey()), work.workId(), 1, 1, owner);
    return prepare(claim, identityOf(database), database);
  }

  public static Invocation prepare(Claim claim, StoreIdentity store, DurableDatabase database) {
    FenceSettings settings =
        SETTINGS.computeIfAbsent(
            database.name(), name -> FenceSettings.of(database.runtime(), Set.of()));
    settings.endpoints().discover();
    return new Invocation(
        claim,
        store,
        settings,
        new CommitVerifier(database.runtime(), store),
        new Invocation.Limits(
            Duration.ofDays(1),
            ProviderSafety.IDEMPOTENT,
            now -> true,
            (handoffId, keepsWaiting) -> Optional.empty(),
            /* batchWait= */ null));
  }
}
