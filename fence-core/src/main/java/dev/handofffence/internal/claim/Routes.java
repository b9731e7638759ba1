package dev.handofffence.internal.claim;

import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.TimeLimits;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Determines where a worker's claims send their requests, and when to store that in the table
 * {@code route}. After a failover, that table says where the lost requests went. Thread-safe.
 */
final class Routes {

  private static final int MAX_CACHED_ROUTES = 100_000;

  /**
   * What a worker declares for a contract in one scope.
   *
   * @param destination null if it is not known. An attempt determines the destination again before
   *     it calls the executor, and ends unless that equals the one of its claim. A claim without a
   *     destination therefore sends nothing.
   */
  record Route(long scopeKey, WorkContract<?, ?> contract, @Nullable String destination) {

    private Key key() {
      return new Key(scopeKey, contract.name());
    }
  }

  private record Key(long scopeKey, String contract) {}

  private record Stored(Route route, long nanoTime) {}

  private final BinaryOperator<String> destinations;
  private final Map<Key, Stored> stored = new ConcurrentHashMap<>();

  Routes(BinaryOperator<String> destinations) {
    this.destinations = destinations;
  }

  /**
   * Returns the route of a contract in a scope.
   *
   * @param scope the scope's name; null if it was not found, which leaves the destination unknown
   */
  Route of(WorkContract<?, ?> contract, long scopeKey, @Nullable String scope) {
    try {
      String destination = scope == null ? null : destinations.apply(contract.name(), scope);
      return new Route(scopeKey, contract, destination);
    } catch (RuntimeException | Error e) {
      // The application's function has failed for one scope, which must not fail the whole claim.
      // The attempt calls the function again, and reports the failure for its own job.
      return new Route(scopeKey, contract, null);
    }
  }

  /** Returns the routes that the next claim must store, at most one per contract and scope. */
  List<Route> unstored(List<Route> routes) {
    Set<Key> seen = new HashSet<>();
    return routes.stream()
        .filter(route -> route.destination != null && !isStored(route) && seen.add(route.key()))
        .toList();
  }

  /**
   * Whether this worker has stored the same route recently. An unchanged route is stored again
   * after {@link TimeLimits#DECLARATION_INTERVAL}, because another worker may have replaced it.
   */
  private boolean isStored(Route route) {
    Stored last = stored.get(route.key());
    return last != null
        && last.route.equals(route)
        && System.nanoTime() - last.nanoTime < TimeLimits.DECLARATION_INTERVAL.toNanos();
  }

  void markStored(List<Route> routes, long nanoTime) {
    if (stored.size() > MAX_CACHED_ROUTES) {
      stored.clear();
    }
    routes.forEach(route -> stored.put(route.key(), new Stored(route, nanoTime)));
  }
}
