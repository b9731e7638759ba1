package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link StoreRouting}. */
final class DefaultStoreRouting implements StoreRouting {

  private final Map<String, DataSource> pools;
  private final Function<String, @Nullable String> storeOfScope;

  DefaultStoreRouting(
      Map<String, ? extends DataSource> pools, Function<String, @Nullable String> storeOfScope) {
    if (pools.isEmpty() || Set.copyOf(pools.values()).size() < pools.size()) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "pools must name each database exactly once, however many tenants it has");
    }
    this.pools = Collections.unmodifiableMap(new TreeMap<>(pools));
    this.storeOfScope = Objects.requireNonNull(storeOfScope, "storeOfScope");
  }

  @Override
  public Map<String, DataSource> pools() {
    return pools;
  }

  @Override
  public String storeOf(String scope) {
    String store;
    try {
      store = storeOfScope.apply(scope);
    } catch (RuntimeException e) {
      throw noRoute(scope, e);
    }
    if (store == null) {
      throw noRoute(scope, null);
    } else if (!pools.containsKey(store)) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "the scope is routed to '%s', but the StoreRouting has only the stores %s"
              .formatted(store, pools.keySet()));
    }
    return store;
  }

  /** Omits the scope's name, which may identify a customer. */
  private static FenceException noRoute(String scope, @Nullable Throwable cause) {
    return new FenceException(
        Problem.INVALID_REQUEST,
        scope.equals(Tenancy.DEFAULT_SCOPE)
            ? "the default scope has no store in the StoreRouting; call scope(tenant) first"
            : "the scope has no store in the StoreRouting",
        cause);
  }
}
