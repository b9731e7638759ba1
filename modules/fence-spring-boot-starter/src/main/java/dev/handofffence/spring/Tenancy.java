package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Schedule;
import dev.handofffence.ScopeBinder;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.function.SingletonSupplier;

/** Applies the application's {@link ScopeBinder} and {@link StoreRouting} to workers. */
final class Tenancy {

  static final String DEFAULT_SCOPE = "default";

  /** Null if the application has only one store. */
  private final @Nullable StoreRouting routing;

  /** With a routing, the store whose jobs this process runs, or null if it only enqueues. */
  private final @Nullable String localStore;

  private final BeanFactory beans;

  /**
   * The binder to use. It is looked up on first use, because the binder and the transaction
   * managers may depend on the queue.
   */
  private final SingletonSupplier<ScopeBinder> chosen = SingletonSupplier.of(this::choose);

  Tenancy(@Nullable StoreRouting routing, @Nullable String localStore, BeanFactory beans) {
    this.routing = routing;
    this.localStore = localStore;
    this.beans = beans;
  }

  /**
   * Returns the binder for the queue, which sets a job's tenant on the worker's thread. If the
   * application has tenants but no binder, every call of it throws. So no job runs without its
   * tenant, even on a worker that the starter does not create, such as the test kit's.
   */
  ScopeBinder binder() {
    return scope -> chosen.obtain().bind(scope);
  }

  /** Throws if the starter's worker would run jobs without their tenant. */
  void requireBindable() {
    boolean isMultiTenant = declared().isPresent() || reasonToBind().isPresent();
    // The ApplicationJooq bean exists only together with the starter's queue. If it is missing, the
    // application has its own WorkQueue bean.
    if (isMultiTenant && beans.getBeanProvider(ApplicationJooq.class).getIfAvailable() == null) {
      throw new SetupException(
          "The application has tenants and its own WorkQueue bean, to which the starter cannot"
              + " apply a ScopeBinder or a StoreRouting.",
          "Remove that bean. Or pass the binder to its builder, and declare your own Worker bean.");
    }
    chosen.obtain();
  }

  private ScopeBinder choose() {
    Optional<ScopeBinder> declared = declared();
    Optional<String> reason = declared.isPresent() ? Optional.empty() : reasonToBind();
    if (reason.isPresent()) {
      throw new SetupException(
          reason.get() + ", but nothing sets the tenant on the worker's threads.",
          "Declare a ScopeBinder bean. If jobs need no tenant, it can be scope -> () -> {}.");
    }
    return declared.orElse(scope -> () -> {});
  }

  private Optional<ScopeBinder> declared() {
    return Optional.ofNullable(beans.getBeanProvider(ScopeBinder.class).getIfAvailable());
  }

  private Optional<String> reasonToBind() {
    if (routing != null) {
      return Optional.of("There is a StoreRouting");
    }
    return beans.getBeanProvider(PlatformTransactionManager.class).stream()
            .anyMatch(TransactionManagers::resolvesTenants)
        ? Optional.of("Hibernate has a tenant resolver")
        : Optional.empty();
  }

  /**
   * Returns the schedules to declare. They belong to the default scope, so the result is empty
   * unless this process runs the store of that scope.
   */
  Schedule[] ofLocalStore(Schedule[] schedules) {
    if (routing == null || schedules.length == 0) {
      return schedules;
    }
    try {
      return routing.storeOf(DEFAULT_SCOPE).equals(localStore) ? schedules : new Schedule[0];
    } catch (FenceException e) {
      throw new SetupException(
          "Schedule beans belong to the scope 'default', which has no store in the StoreRouting.",
          "Replace them with queue.scope(name).schedule(..), or route that scope to a store.",
          e);
    }
  }
}
