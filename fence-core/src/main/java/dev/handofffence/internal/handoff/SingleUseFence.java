package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.FenceException;
import dev.handofffence.Handoff;
import dev.handofffence.HandoffResult;
import dev.handofffence.Problem;
import dev.handofffence.WorkContext;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jooq.Configuration;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;

/**
 * The fence that {@link Handoff#in} passes to the application's transaction. It remembers its own
 * result, because the application or its framework may wrap or swallow an exception. Thread-safe.
 */
final class SingleUseFence implements Handoff.Fence {

  private final InvocationFence fence;

  /** Warns if the transaction bypasses the transaction manager of the application's framework. */
  private final Consumer<Configuration> beforeCallback;

  private final WorkContext.Callback callback;
  private final CancellationToken token;
  private final AtomicBoolean isUsed = new AtomicBoolean();
  private final AtomicReference<@Nullable RuntimeException> firstFailure = new AtomicReference<>();

  /** Null until {@link #execute} has prepared the handoff. */
  private volatile @Nullable HandoffResult prepared;

  SingleUseFence(
      InvocationFence fence,
      Consumer<Configuration> beforeCallback,
      WorkContext.Callback callback,
      CancellationToken token) {
    this.fence = fence;
    this.beforeCallback = beforeCallback;
    this.callback = callback;
    this.token = token;
  }

  /**
   * Runs the application's transaction, which must call {@link #execute} exactly once, and returns
   * the prepared handoff or throws the first failure. The application may have rolled back without
   * throwing, so the caller must still verify that the handoff has committed.
   */
  HandoffResult runIn(Handoff.Transaction transaction) {
    try {
      transaction.run(this);
    } catch (RuntimeException e) {
      firstFailure.compareAndSet(null, e);
    } catch (Exception e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      firstFailure.compareAndSet(
          null, new DataAccessException("The handoff's transaction failed", e));
    } finally {
      isUsed.set(true); // refuses a later call, in case the application has kept this fence
    }
    RuntimeException failure = firstFailure.get();
    if (failure != null) {
      throw failure;
    }
    HandoffResult result = prepared;
    if (result == null) {
      throw misused();
    }
    return result;
  }

  @Override
  public void execute(Configuration transaction) {
    try {
      Objects.requireNonNull(transaction, "transaction");
      if (isUsed.getAndSet(true)) {
        throw misused();
      }
      WorkContext.Callback checked =
          tx -> {
            beforeCallback.accept(transaction);
            return callback.authorizeAndRecord(tx);
          };
      prepared = fence.prepare(transaction, checked, token);
      // The last check before the application commits. A canceled attempt must roll back.
      token.throwIfCanceled();
    } catch (RuntimeException e) {
      firstFailure.compareAndSet(null, e);
      throw e;
    }
  }

  private static FenceException misused() {
    return new FenceException(
        Problem.HANDOFF_MISUSED,
        "the function passed to in(..) must call fence.execute(..) exactly once before it returns");
  }
}
