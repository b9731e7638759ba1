package dev.handofffence.internal.dispatch;

import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A worker that does single steps, and can stop like a killed process after any. */
final class SteppedWorker implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofMinutes(5);

  final UUID id = UUID.randomUUID();
  final Connection connection;
  private final Store store;
  private final Leases leases;

  SteppedWorker(Store store) throws SQLException {
    this(store, store.identity());
  }

  SteppedWorker(Store store, StoreIdentity identity) throws SQLException {
    this.store = store;
    this.leases = new Leases(identity, id);
    this.connection = store.database.runtime().getConnection();
  }

  /** Takes what is due in the lane of a Work. */
  List<ClaimedWork> takeBeside(UUID work) throws SQLException {
    return claim(Partitions.of(store.database, "work_id = '" + work + "'"), 100, 100);
  }

  List<ClaimedWork> claim(List<PartitionCursor> lanes, int places, int mostOfALane)
      throws SQLException {
    return leases.claim(connection, lanes, places, mostOfALane);
  }

  /** Claims a Work that is due. */
  Claim claim(UUID work) throws SQLException {
    return takeBeside(work).stream()
        .map(ClaimedWork::claim)
        .filter(claim -> claim.workId().equals(work))
        .findFirst()
        .orElseThrow();
  }

  /** Renews a lease; null when it is lost. */
  @Nullable Lease renew(Claim claim) throws SQLException {
    return renew(List.of(claim)).get(0);
  }

  /** Renews a lease that is not lost. */
  Lease renewed(Claim claim) throws SQLException {
    return Objects.requireNonNull(renew(claim));
  }

  List<@Nullable Lease> renew(List<Claim> claims) throws SQLException {
    return leases.renew(connection, claims);
  }

  /** Ends a claim without waiting; null when it was left out. */
  @Nullable NextState finish(Claim claim, Exit exit) throws SQLException {
    return finish(List.of(report(claim, exit))).get(0);
  }

  List<@Nullable NextState> finish(List<AttemptOutcome> reports) throws SQLException {
    return leases.finish(connection, reports);
  }

  /** Settles leases that have ended, of whichever worker. */
  List<@Nullable NextState> settleLost(List<Claim> claims) throws SQLException {
    return new LostLeases(store.identity())
        .settle(
            connection,
            claims.stream()
                .map(c -> new LostLease(c.scopeKey(), c.workId(), c.leaseGeneration()))
                .toList());
  }

  NextState endAlone(Claim claim, Exit exit) throws SQLException {
    return leases.finishOne(connection, report(claim, exit), PATIENCE);
  }

  /** Sends a report that has to wait, on a thread of its own. */
  Background<NextState> endAloneInBackground(Claim claim, Exit exit) {
    return Background.start(() -> endAlone(claim, exit));
  }

  /** Returns when a statement of this worker waits for another session. */
  void awaitBlockedBy(CallerSession other) throws SQLException {
    Waits.untilBlockedBy(store.database, other.backend());
  }

  static AttemptOutcome report(Claim claim, Exit exit) {
    return exit == Exit.SUCCEEDED
        ? AttemptOutcome.succeeded(claim, new byte[] {'x'})
        : AttemptOutcome.of(claim, exit, "code");
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
