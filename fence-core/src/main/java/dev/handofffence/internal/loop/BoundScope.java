package dev.handofffence.internal.loop;

import dev.handofffence.Work;
import dev.handofffence.internal.log.ApplicationError;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A job's scope, while the application's {@link dev.handofffence.ScopeBinder} has it bound to the
 * current thread, as for selecting a tenant. Closing it removes the binding.
 */
public record BoundScope(WorkerConfig config, AutoCloseable binding) implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(BoundScope.class);

  /** Throws what the binder throws. */
  public static BoundScope open(WorkerConfig config, String scope) {
    AutoCloseable binding = config.queue().scopeBinder().bind(scope);
    return new BoundScope(config, Objects.requireNonNull(binding, "bind() returned null"));
  }

  /**
   * Runs a task that an executor has passed to another thread with {@code carryTo}, in its job's
   * scope. If the binder throws, the task is dropped and the exception is only logged. If the
   * exception reached the executor, it could be mapped to "nothing was sent", although another task
   * may have sent.
   */
  public static void runCarried(WorkerConfig config, Work<?, ?> work, Runnable task) {
    BoundScope scope;
    try {
      scope = open(config, work.scope());
    } catch (Throwable e) {
      ApplicationError error = config.redact(e);
      String message =
          "Job %s: a carried task was dropped, because its scope could not be bound: %s"
              .formatted(work.workId(), error.summary());
      config.failures().warn(LOG, "carried", message, error);
      return;
    }
    try (scope) {
      task.run();
    }
  }

  /**
   * Removes the binding. The application's code has already run and may have paid, so a failure
   * here is only logged, and does not replace that outcome.
   */
  @Override
  public void close() {
    try {
      binding.close();
    } catch (Throwable e) {
      ApplicationError error = config.redact(e);
      config.failures().warn(LOG, "unbind", "Unbinding a scope threw " + error.summary(), error);
    }
  }
}
