package dev.handofffence.internal;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Declarations;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.claim.Leases;
import dev.handofffence.internal.claim.NextState;
import dev.handofffence.internal.claim.Reviews;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Converts the state of the shared fixtures to internal types, for tests of internal classes. */
public final class Internals {

  private Internals() {}

  /** Returns the store ID and the active epoch. */
  public static StoreIdentity identityOf(Store store) {
    return new StoreIdentity(store.storeId(), store.epoch());
  }

  /** Returns the store ID and the database's initial epoch. */
  public static StoreIdentity identityOf(DurableDatabase database) {
    return new StoreIdentity(database.storeId(), database.epoch());
  }

  /** Returns the operations of a worker that declares each contract as it was enqueued. */
  public static Leases leases(Store store, StoreIdentity identity, UUID owner) {
    Map<String, WorkContract<?, ?>> cache = new ConcurrentHashMap<>();
    return new Leases(
        identity,
        owner,
        name -> cache.computeIfAbsent(name, key -> stored(store, key)),
        (name, scope) -> name);
  }

  private static WorkContract<?, ?> stored(Store store, String name) {
    String[] row =
        store
            .database
            .queryValue(
                """
                SELECT concat_ws(' ', upper(provider_safety::text), (extract(epoch FROM attempt_timeout) * 1000)::bigint,
                    extract(epoch FROM idempotency_window)::bigint)
                FROM durable.contract WHERE name = '%s' ORDER BY contract_key LIMIT 1
                """
                    .formatted(name))
            .split(" ", -1);
    WorkContract<?, ?> contract =
        WorkContract.of(name, String.class, String.class, ProviderSafety.valueOf(row[0]))
            .timeout(Duration.ofMillis(Long.parseLong(row[1])));
    return row.length == 2
        ? Declarations.withWindow(contract)
        : contract.idempotencyWindow(Duration.ofSeconds(Long.parseLong(row[2])));
  }

  /** Reviews a job as lease recovery does. Returns its state, or null if nothing was written. */
  public static @Nullable NextState review(
      StoreIdentity identity, Connection runtime, long scopeKey, UUID work) throws SQLException {
    return new Reviews(identity)
        .review(runtime, List.of(JobKey.of(scopeKey, work))).stream()
            .map(change -> NextState.of(change.state()))
            .findAny()
            .orElse(null);
  }

  /** Calls {@link Store#lease} and returns the new claim. */
  public static Claim claim(Store store, String scope, UUID work, UUID owner) {
    store.lease(work, owner);
    return new Claim(
        scope,
        ScopeKey.of(scope),
        work,
        Integer.parseInt(store.dispatch(work, "lease_generation")),
        Integer.parseInt(store.dispatch(work, "attempt")),
        owner);
  }
}
