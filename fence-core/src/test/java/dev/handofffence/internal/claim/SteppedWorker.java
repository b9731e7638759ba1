package dev.handofffence.internal.claim;

import static dev.handofffence.internal.Internals.identityOf;

import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.Internals;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A worker that a test drives one operation at a time. A test can stop calling it to simulate a
 * crash.
 */
public final class SteppedWorker implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  final UUID id = UUID.randomUUID();
  public final Connection connection;
  private final Store store;
  private final Leases leases;

  public SteppedWorker(Store store) throws SQLException {
    this(store, identityOf(store));
  }

  SteppedWorker(Store store, StoreIdentity identity) throws SQLException {
    this(store, identity, store.runtime());
  }

  SteppedWorker(Store store, DataSource runtime) throws SQLException {
    this(store, identityOf(store), runtime);
  }

  /** Creates a worker that declares its own settings, instead of those of the stored jobs. */
  SteppedWorker(Store store, WorkContract<?, ?> declared) throws SQLException {
    this.store = store;
    this.leases = new Leases(identityOf(store), id, name -> declared, (name, scope) -> name);
    this.connection = store.runtime().getConnection();
  }

  private SteppedWorker(Store store, StoreIdentity identity, DataSource runtime)
      throws SQLException {
    this.store = store;
    this.leases = Internals.leases(store, identity, id);
    this.connection = runtime.getConnection();
  }

  /** Claims the due jobs in the partition of the given job. */
  public List<ClaimedWork> claimPartitionOf(UUID work) throws SQLException {
    return claim(Partitions.of(store.database, "work_id = '" + work + "'"), 100, 100);
  }

  List<ClaimedWork> claim(List<PartitionCursor> partitions, int limit, int partitionLimit)
      throws SQLException {
    leases.promote(connection, 1_000);
    return leases.claim(connection, partitions, limit, partitionLimit).jobs();
  }

  /** Claims a job that is due. */
  public Claim claim(UUID work) throws SQLException {
    return claimPartitionOf(work).stream()
        .map(ClaimedWork::claim)
        .filter(claim -> claim.workId().equals(work))
        .findFirst()
        .orElseThrow();
  }

  /** Renews a lease, or returns null if the lease has expired or the claim is stale. */
  @Nullable Lease renew(Claim claim) throws SQLException {
    return renew(List.of(claim)).get(0);
  }

  /** Renews a lease and throws if the lease has expired or the claim is stale. */
  Lease renewOrFail(Claim claim) throws SQLException {
    return Objects.requireNonNull(renew(claim));
  }

  List<@Nullable Lease> renew(List<Claim> claims) throws SQLException {
    return leases.renew(connection, claims);
  }

  /**
   * Records an outcome without blocking. Returns null if the outcome was not recorded, for example
   * because the job is locked.
   */
  public @Nullable NextState finish(Claim claim, Exit exit) throws SQLException {
    return finish(List.of(outcome(claim, exit))).get(0);
  }

  List<@Nullable NextState> finish(List<AttemptOutcome> outcomes) throws SQLException {
    return leases.finish(connection, outcomes, List.of(), List.of(), new BitSet()).states();
  }

  /**
   * Recovers the expired leases of the claims. The returned list contains null for each job that is
   * locked or does not need recovery.
   */
  List<@Nullable NextState> recoverLeases(List<Claim> claims) throws SQLException {
    Map<UUID, NextState> states = new HashMap<>();
    new Reviews(identityOf(store))
        .review(connection, claims.stream().map(c -> JobKey.of(c.scopeKey(), c.workId())).toList())
        .forEach(change -> states.put(change.workId(), NextState.of(change.state())));
    return claims.stream().<@Nullable NextState>map(c -> states.get(c.workId())).toList();
  }

  /**
   * Records an outcome and waits for locks if necessary. Also handles late and duplicate outcomes.
   */
  NextState finishBlocking(Claim claim, Exit exit) throws SQLException {
    return finishBlocking(outcome(claim, exit));
  }

  NextState finishBlocking(AttemptOutcome outcome) throws SQLException {
    return leases.finishOne(connection, outcome, TIMEOUT);
  }

  /** Records an outcome on another thread, where it may block. */
  Background<NextState> finishInBackground(Claim claim, Exit exit) {
    return Background.start(() -> finishBlocking(claim, exit));
  }

  /** Waits until a statement is blocked by a lock that the given session holds. */
  void awaitBlockedBy(CallerSession other) throws SQLException {
    Waits.untilBlockedBy(store.database, other.backend());
  }

  static AttemptOutcome outcome(Claim claim, Exit exit) {
    if (exit == Exit.PENDING) {
      return Outcomes.pending(claim);
    }
    return exit == Exit.SUCCEEDED
        ? Outcomes.succeeded(claim, new byte[] {'x'})
        : Outcomes.of(claim, exit, "code");
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
