package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Lease;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.jdbc.StoreConnection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the leases of one engine, in batches, on a connection of its own. A second thread, which
 * never waits for the database, stops executors whose lease has ended.
 */
final class LeaseRenewer {

  private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewer.class);

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A trip that takes longer than this part of the shortest lease is tried on a new connection. */
  private static final int TRIPS_PER_LEASE = 4;

  private final Engine engine;
  private final Leases leases;
  private final StoreConnection connection;
  private final Loop renewing = new Loop("leases", "Renewing leases", this::renew, this::end);
  private final Loop watching =
      new Loop("lease-ends", "Watching the ends of leases", this::watch, () -> {});

  LeaseRenewer(Engine engine, Leases leases, StoreConnection connection) {
    this.engine = engine;
    this.leases = leases;
    this.connection = connection;
  }

  List<Loop> loops() {
    return List.of(renewing, watching);
  }

  /** Begins to renew the lease of an attempt, which is among the engine's. */
  void hold(Attempt attempt) {
    renewing.wakeBy(attempt.renewAt());
    watching.wakeBy(attempt.leaseEndsAt());
  }

  private long renew() throws SQLException {
    connection.open();
    long now = System.nanoTime();
    List<Attempt> held = engine.attempts(attempt -> attempt.hasLease(now));
    List<Attempt> due =
        held.stream()
            .filter(attempt -> attempt.renewAt() - now <= 0)
            .filter(attempt -> !(attempt.shouldHaveBegun(now) && takeBack(attempt)))
            .toList();
    if (!due.isEmpty()) {
      renew(due);
      return 0;
    }
    return held.stream()
        .mapToLong(attempt -> Math.max(attempt.renewAt() - now, gatheringNanos(attempt)))
        .reduce(IDLE_NANOS, Math::min);
  }

  /** One trip for many: leases that are due soon after each other are renewed together. */
  private static long gatheringNanos(Attempt attempt) {
    return attempt.terms().leaseDuration().toNanos() / 50;
  }

  private void renew(List<Attempt> due) throws SQLException {
    long askedAt = System.nanoTime();
    long shortest = due.stream().mapToLong(a -> a.leaseEndsAt() - askedAt).min().orElse(0);
    List<Claim> claims = due.stream().map(Attempt::claim).toList();
    List<@Nullable Lease> answers =
        connection.inOneRoundTrip(
            Duration.ofNanos(shortest / TRIPS_PER_LEASE), c -> leases.renew(c, claims));
    for (int i = 0; i < due.size(); i++) {
      Lease lease = answers.get(i);
      if (lease == null) {
        lose(due.get(i));
      } else {
        due.get(i).extend(askedAt, lease.remainingNanos());
        if (lease.cancelRequested()) {
          engine.cancel(due.get(i));
        }
      }
    }
  }

  private long watch() {
    long now = System.nanoTime();
    engine
        .attempts(attempt -> !attempt.hasLease(now) && !attempt.timeout().isCancelled())
        .forEach(this::lose);
    return engine.attempts(attempt -> attempt.hasLease(now)).stream()
        .mapToLong(attempt -> attempt.leaseEndsAt() - now)
        .reduce(IDLE_NANOS, Math::min);
  }

  /** Tells the executor first. Where no thread can be started for that, the next look does. */
  private void lose(Attempt attempt) {
    if (takeBack(attempt)) {
      return;
    }
    attempt.lose();
    engine.cancel(attempt);
    if (attempt.tellsLoss()) {
      LOG.warn(
          "Work {} of contract {}: its lease is lost, {}",
          attempt.workId(),
          attempt.contract().definition(),
          Problem.LEASE_EXPIRED.code());
      engine.parts().signals().execute(() -> engine.parts().events().lost(attempt));
    }
  }

  private boolean takeBack(Attempt attempt) {
    return engine.parts().attempts().takeBack(attempt);
  }

  private void end() {
    connection.close();
  }
}
